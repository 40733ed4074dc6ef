import { Plus, X } from "lucide-static";
import { type ReactNode, useState } from "react";
import { useDraft, useKeyspaces } from "../../api";
import { Button, type Choice, Notice, Panel, Select, TextArea, TextInput, useKeyspace } from "../../ui";
import { CommitDialog, type Outcome } from "./CommitDialog";
import { CHANGES, type Comparison, type Draft, keyspacesOf, OPERATORS, problemOf, TARGETS, type Write } from "./draft";

/** Comparisons and their single tests fit into the 128 operations that a server accepts by default. */
const MAX_LINES = 50;

let lastId = 0;
const newLine = (keyspace: string) => ({ id: ++lastId, keyspace, key: "", value: "" });
const newComparison = (keyspace: string): Comparison => ({ ...newLine(keyspace), target: "VALUE", operator: "EQUAL" });
const newWrite = (keyspace: string): Write => ({ ...newLine(keyspace), change: "put" });

function choices<T extends string>(labels: Record<T, string>): Choice<T>[] {
  return (Object.keys(labels) as T[]).map((value) => ({ value, label: labels[value] }));
}

export function TransactionForm() {
  const keyspace = useKeyspace();
  // The form shows the last commit until it is edited.
  const [committed, setCommitted] = useState<Draft>(() => ({ comparisons: [], writes: [newWrite(keyspace)] }));
  const [draft = committed, setDraft] = useDraft<Draft>("transaction");
  const [reviewing, setReviewing] = useState(false);
  const [outcome, setOutcome] = useState<Outcome>();
  const names = keyspacesOf(draft);
  const unprepared = useKeyspaces()?.find(
    (each) => names.length > 1 && names.includes(each.name) && !each.settings?.transactions,
  );
  const problem =
    (unprepared &&
      `The keyspace ${unprepared.name} permits no transactions with others. Alter it on the page Keyspaces.`) ||
    problemOf(draft);
  const edit = (changes: Partial<Draft>) => {
    setDraft({ ...draft, ...changes });
    setOutcome(undefined);
  };
  const finish = (result: Outcome) => {
    setOutcome(result);
    if (!result.committed) return;
    setCommitted(draft);
    setDraft(undefined);
  };
  return (
    <Panel title="New transaction" detail="Keys may have escapes such as \xff. Values are plain text.">
      <Lines
        title="If all comparisons hold"
        noun="comparison"
        lines={draft.comparisons}
        create={() => newComparison(keyspace)}
        onChange={(comparisons) => edit({ comparisons })}
      >
        {(line, name, change) => (
          <>
            <Select
              aria-label={`Target of ${name}`}
              options={choices(TARGETS)}
              value={line.target}
              onChange={(target) => change({ target })}
            />
            <TextInput
              mono
              aria-label={`Key of ${name}`}
              placeholder="Key"
              value={line.key}
              onChange={(key) => change({ key })}
            />
            <Select
              aria-label={`Operator of ${name}`}
              options={choices(OPERATORS)}
              value={line.operator}
              onChange={(operator) => change({ operator })}
            />
            <TextArea
              mono
              rows={1}
              aria-label={`Value of ${name}`}
              placeholder={line.target === "VALUE" ? "Value" : "Number; 0 for a missing key"}
              value={line.value}
              onChange={(value) => change({ value })}
            />
          </>
        )}
      </Lines>
      <Lines
        title="Then write"
        noun="write"
        lines={draft.writes}
        create={() => newWrite(keyspace)}
        onChange={(writes) => edit({ writes })}
      >
        {(line, name, change) => (
          <>
            <Select
              aria-label={`Kind of ${name}`}
              options={choices(CHANGES)}
              value={line.change}
              onChange={(kind) => change({ change: kind })}
            />
            <TextInput
              mono
              aria-label={`Key of ${name}`}
              placeholder={line.change === "deletePrefix" ? "Prefix" : "Key"}
              value={line.key}
              onChange={(key) => change({ key })}
            />
            {line.change === "put" && (
              <TextArea
                mono
                rows={1}
                className="draft-wide"
                aria-label={`Value of ${name}`}
                placeholder="Value"
                value={line.value}
                onChange={(value) => change({ value })}
              />
            )}
          </>
        )}
      </Lines>
      <div className="row">
        <div role="status" className="grow">
          <span className="faint">{problem}</span>
          {outcome?.committed && (
            <Notice tone="ok" title="Committed.">
              All writes have taken effect.
            </Notice>
          )}
          {outcome?.committed === false && (
            <Notice tone="warning" title="Nothing was written.">
              {outcome.failed === undefined
                ? "A comparison is false, or an earlier attempt has failed."
                : `Comparison ${outcome.failed + 1} is false.`}
            </Notice>
          )}
        </div>

        <Button variant="primary" disabledReason={problem} onClick={() => setReviewing(true)}>
          Review and commit
        </Button>
      </div>
      {reviewing && <CommitDialog draft={draft} onOutcome={finish} onClose={() => setReviewing(false)} />}
    </Panel>
  );
}

interface LinesProps<Line> {
  title: string;
  noun: string;
  lines: Line[];
  create(): Line;
  onChange(lines: Line[]): void;
  /** The fields of a line behind its keyspace. */
  children(line: Line, name: string, change: (changes: Partial<Line>) => void): ReactNode;
}

function Lines<Line extends Comparison | Write>({ title, noun, lines, create, onChange, children }: LinesProps<Line>) {
  const listed = useKeyspaces()?.map(({ name }) => name);
  return (
    <div className="draft-group">
      <h3>{title}</h3>
      {lines.map((line, index) => {
        const name = `${noun} ${index + 1}`;
        const change = (changes: Partial<Line>) =>
          onChange(lines.map((each) => (each === line ? { ...line, ...changes } : each)));
        const keyspace = {
          "aria-label": `Keyspace of ${name}`,
          value: line.keyspace,
          onChange: (text: string) => change({ ...line, keyspace: text.trim().toLowerCase() }),
        };
        return (
          <div key={line.id} className="draft-row">
            {listed ? (
              <Select
                {...keyspace}
                options={[...new Set([...listed, line.keyspace])].map((value) => ({ value, label: value }))}
              />
            ) : (
              <TextInput {...keyspace} placeholder="Keyspace" />
            )}
            {children(line, name, change)}
            <Button
              variant="ghost"
              icon={X}
              label={`Remove ${name}`}
              onClick={() => onChange(lines.filter((each) => each !== line))}
            />
          </div>
        );
      })}
      <div>
        <Button
          small
          icon={Plus}
          disabledReason={lines.length >= MAX_LINES && `The form takes at most ${MAX_LINES}.`}
          onClick={() => onChange([...lines, create()])}
        >
          Add a {noun}
        </Button>
      </div>
    </div>
  );
}
