import { Lock, Plus, Search, Trash2 } from "lucide-static";
import { type ComponentType, useState } from "react";
import { call, refreshAll, useCall, useKeyRights, useSession, type v1 } from "../../api";
import { escapeText, formatCount, formatSize, NO_BYTES, plural, prefixRange, rangesCover } from "../../formats";
import {
  ActionDialog,
  Badge,
  Button,
  Empty,
  FilterInput,
  goTo,
  Loaded,
  Panel,
  PartialReadNote,
  Select,
  Skeleton,
  Toolbar,
  UserText,
  useParam,
} from "../../ui";
import { Conditions, choices } from "./Conditions";
import { CreateIndexDialog } from "./CreateIndexDialog";
import { fieldsOf, parseConditions, type Selection, select } from "./model";

type View = ComponentType<{ selection: Selection }>;

function Status({ name }: { name: string }) {
  const status = useCall("Indexes/List", { name }, { everyMillis: 3000 }).data?.status;
  if (!status) return null;
  if (!status.ready)
    return (
      <Badge tone="warning">
        {escapeText(status.problem) ||
          `Building: ${formatCount(status.indexed_keys)} of ${plural(status.total_keys, "key")}`}
      </Badge>
    );
  return (
    <>
      {status.indexed_keys > 0 && (
        <span className="faint small">{`${plural(status.indexed_keys, "key")} · ${formatSize(status.size_bytes)}`}</span>
      )}
      {status.invalid_keys > 0 && (
        <Badge
          tone="warning"
          title={`concord index search ${name} --invalid`}
        >{`${plural(status.invalid_keys, "key")} with an invalid field`}</Badge>
      )}
    </>
  );
}

function Selected({ index, view: Result }: { index: v1.IndexDeclaration; view: View }) {
  const [text, setText] = useParam("text", "", { replace: true });
  const [where, setWhere] = useParam("where", "[]", { replace: true });
  const conditions = parseConditions(where);
  return (
    <>
      <div className="query-filters">
        {fieldsOf(index, "TEXT").length > 0 && (
          <FilterInput
            label="Words"
            placeholder={'words, "a phrase", -not, prefix*, typo~1'}
            value={text}
            onChange={setText}
          />
        )}
        <Conditions index={index} conditions={conditions} onChange={(next) => setWhere(JSON.stringify(next))} />
      </div>
      <Result selection={select(index, text.trim(), conditions)} />
    </>
  );
}

/** The choice of an index and of its keys, above a view of the result. */
export function IndexTab({ view }: { view: View }) {
  const list = useCall("Indexes/List", {});
  const [name] = useParam("index");
  const [tab] = useParam("tab");
  const [dialog, setDialog] = useState<"create" | "drop">();
  const session = useSession();
  const refusal = !!session?.user && !session.roles.includes("root") && "This needs the role root.";
  const { data: rights, error: rightsError } = useKeyRights();
  const index = list.data?.indexes.find((each) => !name || each.name === name);
  // The list omits an index whose keys the user may not read. A call with its name tells the reason.
  const unlisted = useCall("Indexes/List", { name }, { enabled: !!name && !!list.data && !index });
  const open = (next?: string) => goTo("query", { tab, index: next });
  const close = () => setDialog(undefined);
  const create = (
    <Button icon={Plus} disabledReason={refusal} onClick={() => setDialog("create")}>
      New index
    </Button>
  );
  return (
    <>
      <Loaded query={rights ? list : { reload: refreshAll, error: rightsError }}>
        {({ indexes }) =>
          index ? (
            <div className="stack">
              <Toolbar>
                <Select
                  aria-label="Index"
                  options={choices(indexes.map((each) => each.name))}
                  value={index.name}
                  onChange={open}
                />
                <Status name={index.name} />
                <span className="grow" />
                {create}
                <Button
                  icon={Trash2}
                  label="Drop the index"
                  disabledReason={refusal}
                  onClick={() => setDialog("drop")}
                />
              </Toolbar>
              <PartialReadNote rights={rights} prefix={index.prefix} />
              <Selected key={index.name} index={index} view={view} />
            </div>
          ) : name ? (
            <Panel
              title={<UserText text={name} />}
              actions={
                <Button small onClick={() => open()}>
                  Choose another index
                </Button>
              }
            >
              <Loaded query={unlisted}>{() => <Skeleton />}</Loaded>
            </Panel>
          ) : rights && !rangesCover(rights.readable, prefixRange(NO_BYTES)) ? (
            <Panel>
              <Empty icon={Lock} title="Your roles permit no index">
                This page shows only the indexes of keys that you may read. The keyspace may have others.
              </Empty>
            </Panel>
          ) : (
            <Panel>
              <Empty icon={Search} title="This keyspace has no index" action={create}>
                An index finds keys by the words, fields and places in their values.
              </Empty>
            </Panel>
          )
        }
      </Loaded>
      {dialog === "create" && <CreateIndexDialog onCreated={open} onClose={close} />}
      {dialog === "drop" && index && (
        <ActionDialog
          danger
          title={`Drop the index ${index.name}`}
          action="Drop index"
          confirmName={index.name}
          command={["index", "drop", index.name]}
          run={() => call("Indexes/Drop", { name: index.name }).then(() => open())}
          onClose={close}
        >
          <p>Its queries will fail. The keys stay.</p>
        </ActionDialog>
      )}
    </>
  );
}
