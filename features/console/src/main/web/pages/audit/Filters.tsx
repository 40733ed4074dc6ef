import { useKeyspaces } from "../../api";
import { parseEscaped } from "../../formats";
import { FilterInput, Select, TextInput, Toolbar, useParam } from "../../ui";
import type { Filter } from "./search";

const DECISIONS = [
  { value: "", label: "All decisions" },
  { value: "permitted", label: "Permitted" },
  { value: "denied", label: "Denied" },
  { value: "failed", label: "Failed" },
];

const TYPED = { replace: true };

/** The value of a field for a date and a time, in the zone of the browser. */
function millisOf(text: string): bigint | undefined {
  const millis = Date.parse(text);
  return millis > 0 ? BigInt(millis) : undefined;
}

/** The filter in the address. `in` is its keyspace: the one of the top bar does not limit this page. */
export function useFilter(): Filter {
  const [key] = useParam("key");
  return {
    user: useParam("user")[0].trim(),
    key_prefix: key ? parseEscaped(key) : undefined,
    decision: useParam("decision")[0],
    keyspace: useParam("in")[0],
    since_millis: millisOf(useParam("since")[0]),
    until_millis: millisOf(useParam("until")[0]),
  };
}

export function Filters() {
  const [user, setUser] = useParam("user", "", TYPED);
  const [key, setKey] = useParam("key", "", TYPED);
  const [decision, setDecision] = useParam("decision");
  const [keyspace, setKeyspace] = useParam("in");
  const names = new Set([...(useKeyspaces() ?? []).map((each) => each.name), keyspace].filter(Boolean));
  return (
    <Toolbar>
      <FilterInput className="audit-text" label="Key prefix" mono value={key} onChange={setKey} />
      <TextInput className="audit-user" aria-label="User" placeholder="User" value={user} onChange={setUser} />
      <Select aria-label="Decision" options={DECISIONS} value={decision} onChange={setDecision} />
      {(names.size > 1 || keyspace) && (
        <Select
          aria-label="Keyspace of the entries"
          options={[{ value: "", label: "All keyspaces" }, ...[...names].map((value) => ({ value, label: value }))]}
          value={keyspace}
          onChange={setKeyspace}
        />
      )}
      <span className="row">
        <TimeInput name="since" label="From" />
        <span className="faint">to</span>
        <TimeInput name="until" label="Until" />
      </span>
    </Toolbar>
  );
}

function TimeInput({ name, label }: { name: string; label: string }) {
  const [value, setValue] = useParam(name, "", TYPED);
  return (
    <TextInput
      className={value ? "audit-time" : "audit-time faint"}
      type="datetime-local"
      aria-label={label}
      title={label}
      value={value}
      onChange={setValue}
    />
  );
}
