import { ShieldCheck } from "lucide-static";
import { useCall, type v1 } from "../../api";
import { escapeText } from "../../formats";
import {
  Badge,
  Columns,
  Empty,
  Field,
  href,
  Loaded,
  Notice,
  Panel,
  Select,
  UserText,
  useParam,
  useSetParams,
} from "../../ui";
import { ROOT } from "./accounts";
import { RangeFields, type RangeForm, type RangeKind, RangeText, rangeId, rangeOf } from "./ranges";

export function AccessCheck({ users }: { users: string[] }) {
  const [named, setUser] = useParam("of", "", { replace: true });
  const user = users.includes(named) ? named : (users.find((name) => name !== ROOT) ?? users[0]);
  const form: RangeForm = {
    kind: useParam("kind", "key")[0] as RangeKind,
    key: useParam("key")[0],
    end: useParam("end")[0],
  };
  const setParams = useSetParams();
  const range = rangeOf(form);
  const valid = typeof range === "string" ? undefined : range;
  const query = useCall(
    "Inspection/CheckAccess",
    { user, ...valid },
    { enabled: !!valid && user !== undefined, keepPrevious: true },
  );
  if (user === undefined)
    return (
      <Panel>
        <Empty icon={ShieldCheck} title="There is no user to check">
          Add one first.
        </Empty>
      </Panel>
    );
  return (
    <div className="access-sections">
      <Panel>
        <div className="access-question">
          <Field label="User">
            <Select
              options={users.map((value) => ({ value, label: escapeText(value) }))}
              value={user}
              onChange={setUser}
            />
          </Field>
          <RangeFields form={form} onChange={(next) => setParams({ ...next }, { replace: true })} />
        </div>
      </Panel>
      {typeof range === "string" ? (
        <Panel>
          <Empty icon={ShieldCheck} title="May this user read or write these keys?">
            {range} The server runs its real check.
          </Empty>
        </Panel>
      ) : (
        <Loaded query={query}>
          {({ authentication, read, write }) => (
            <div className="access-sections">
              {!authentication && (
                <Notice>
                  Authentication is off, so each client may do everything. This result holds once it is on.
                </Notice>
              )}
              <Columns>
                {read && <Verdict title="Read" verdict={read} />}
                {write && <Verdict title="Write" verdict={write} />}
              </Columns>
            </div>
          )}
        </Loaded>
      )}
    </div>
  );
}

function Verdict({ title, verdict }: { title: string; verdict: v1.AccessVerdict }) {
  return (
    <Panel
      title={title}
      actions={verdict.permitted ? <Badge tone="ok">Permitted</Badge> : <Badge tone="danger">Denied</Badge>}
    >
      {verdict.missing.length > 0 && (
        <>
          <h3>No role covers</h3>
          <ul className="access-list">
            {verdict.missing.map((range) => (
              <li key={rangeId(range)}>
                <RangeText range={range} />
              </li>
            ))}
          </ul>
        </>
      )}
      {verdict.grants.length > 0 && (
        <>
          <h3>{verdict.permitted ? "Granted by" : "Partly granted by"}</h3>
          <ul className="access-list">
            {verdict.grants.map(
              ({ role, permission }) =>
                permission && (
                  <li key={role + rangeId(permission)}>
                    <span className="grow row">
                      <RangeText range={permission} />
                    </span>
                    <span className="faint">role</span>
                    {role === ROOT ? (
                      role
                    ) : (
                      <a className="row access-granter" href={href("access", { tab: "roles", role })}>
                        <UserText text={role} />
                      </a>
                    )}
                  </li>
                ),
            )}
          </ul>
        </>
      )}
    </Panel>
  );
}
