import { Download } from "lucide-static";
import { utf8 } from "../../formats";
import { Button, download } from "../../ui";

type Cell = string | number | bigint;

/** An integer keeps all its digits. */
export const numberCell = (text: string): Cell => (/^-?\d+$/.test(text) ? BigInt(text) : Number.parseFloat(text));

/** As in `concord`, a text that a spreadsheet would run as a formula gets an apostrophe in front. */
function cell(value: Cell): string {
  if (typeof value !== "string") return Number.isNaN(value) ? "" : String(value);
  const text = /^'*([\t\r\n]|[\p{Z}\p{C}]*[-=+@＝＋－＠])/u.test(value) ? `'${value}` : value;
  return /[",;\t\r\n]|^ | $/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** Saves the rows of a table. */
export function CsvButton({ name, rows }: { name: string; rows(): Cell[][] }) {
  const save = () =>
    download(
      utf8(name),
      ".csv",
      rows().map((row) => `${row.map(cell).join(",")}\n`),
    );
  return (
    <Button small icon={Download} onClick={save}>
      Save these rows as CSV
    </Button>
  );
}
