import { Plus, X } from "lucide-static";
import type { v1 } from "../../api";
import { escapeText } from "../../formats";
import { Button, Select, TextInput } from "../../ui";
import { type Condition, fieldsOf, needsValue, operatorsOf, translate, typeOf } from "./model";

const LABELS = new Map([
  ["!=", "≠"],
  [">=", "≥"],
  ["<=", "≤"],
  ["within", "in a circle"],
  ["box", "in a box"],
  ["has", "is present"],
  ["missing", "is missing"],
]);
const FORMS = new Map([
  ["within", "lat, lon, km"],
  ["box", "south, west, north, east"],
  ["TIME", "2026-03-01T12:00Z"],
]);

export function choices(values: string[]) {
  return values.map((value) => ({ value, label: escapeText(value) }));
}

/** One line for each condition. All must hold. */
export function Conditions({
  index,
  conditions,
  onChange,
}: {
  index: v1.IndexDeclaration;
  conditions: Condition[];
  onChange(next: Condition[]): void;
}) {
  const fields = fieldsOf(index, "KEYWORD", "NUMBER", "TIME", "GEO");
  const fresh = (field: string): Condition => [field, operatorsOf(typeOf(index, field))[0], ""];
  const line = (condition: Condition, at: number) => {
    const [field, operator, value] = condition;
    const type = typeOf(index, field);
    const set = (next: Condition) => onChange(conditions.with(at, next));
    const form = FORMS.get(operator) ?? FORMS.get(type) ?? "Value";
    return (
      <fieldset key={at} className="query-line" aria-label={`Condition ${at + 1}`}>
        <Select aria-label="Field" options={choices(fields)} value={field} onChange={(next) => set(fresh(next))} />
        <Select
          aria-label="Test"
          options={operatorsOf(type).map((each) => ({ value: each, label: LABELS.get(each) ?? each }))}
          value={operator}
          onChange={(next) => set([field, next, value])}
        />
        {needsValue(operator) && (
          <TextInput
            aria-label="Value"
            placeholder={form}
            value={value}
            onChange={(next) => set([field, operator, next])}
          />
        )}
        <Button
          variant="ghost"
          icon={X}
          label="Remove the condition"
          onClick={() => onChange(conditions.toSpliced(at, 1))}
        />
        {value && !translate(condition) && <span className="faint small">Not applied yet: type {form}</span>}
      </fieldset>
    );
  };
  return (
    <>
      <Button
        icon={Plus}
        disabledReason={fields.length === 0 && "The index has only text fields."}
        onClick={() => onChange([...conditions, fresh(fields[0])])}
      >
        Add a condition
      </Button>
      {conditions.map(line)}
    </>
  );
}
