import { useState } from "react";
import { call } from "../../api";
import { concatBytes, parseEscaped, utf8 } from "../../formats";
import { ActionDialog, Columns, Field, TextInput } from "../../ui";

const KINDS = [
  { type: "TEXT", label: "Text fields", example: "title, about:english" },
  { type: "KEYWORD", label: "Keywords", example: "kind, address.city" },
  { type: "NUMBER", label: "Numbers", example: "price" },
  { type: "TIME", label: "Times", example: "created" },
  { type: "GEO", label: "Places", example: "location" },
] as const;

export function CreateIndexDialog({ onCreated, onClose }: { onCreated(name: string): void; onClose(): void }) {
  const [typedName, setName] = useState("");
  const [typedPrefix, setPrefix] = useState("");
  const [lists, setLists] = useState(KINDS.map(() => ""));
  const name = typedName.trim();
  const prefix = parseEscaped(typedPrefix);
  const entries = KINDS.flatMap(({ type }, at) =>
    lists[at].split(",").map((text) => ({ type, text: text.trim() })),
  ).filter(({ text }) => text);
  const run = async () => {
    const fields = entries.map(({ type, text }) => {
      const [path, language] = type === "TEXT" ? text.split(/\s*:(?=[^:]*$)/) : [text];
      return { type, path, language };
    });
    await call("Indexes/Create", { index: { name, prefix, fields } });
    onCreated(name);
  };
  return (
    <ActionDialog
      wide
      title="Create an index"
      action="Create index"
      run={run}
      onClose={onClose}
      disabledReason={(!name || entries.length === 0) && "Type a name and at least one field."}
      command={[
        "index",
        "create",
        name,
        concatBytes(utf8("--prefix="), prefix),
        ...entries.map(({ type, text }) => `--${type.toLowerCase()}=${text}`),
      ]}
    >
      <p className="muted">A field is a path into a JSON value, or $ for the whole value. Commas separate several.</p>
      <Columns minWidth={240}>
        <Field label="Name">
          <TextInput value={typedName} onChange={setName} />
        </Field>
        <Field label="Prefix of the keys">
          <TextInput mono placeholder="All keys" value={typedPrefix} onChange={setPrefix} />
        </Field>
        {KINDS.map(({ label, example }, at) => (
          <Field key={label} label={label}>
            <TextInput
              mono
              placeholder={example}
              value={lists[at]}
              onChange={(next) => setLists(lists.with(at, next))}
            />
          </Field>
        ))}
      </Columns>
    </ActionDialog>
  );
}
