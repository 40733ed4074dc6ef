import { Plus } from "lucide-static";
import { Button, type Column, Empty, FilterInput, Table, Toolbar, UserText, useParam, useSetParams } from "../../ui";
import { matchesName } from "./accounts";

interface AccountTableProps {
  title: "User" | "Role";
  icon: string;
  names: string[];
  /** The next step in a keyspace that has none. */
  advice: string;
  /** The columns after the name. */
  columns: Column<string>[];
}

/** The users or the roles, with a filter and a button that adds one. */
export function AccountTable({ title, icon, names, advice, columns }: AccountTableProps) {
  const kind = title.toLowerCase();
  const [filter, setFilter] = useParam("filter", "", { replace: true });
  const [selected] = useParam(kind);
  const setParams = useSetParams();
  return (
    <>
      <Toolbar>
        <FilterInput label={`Filter ${kind}s`} value={filter} onChange={setFilter} />
        <span className="grow" />
        <Button icon={Plus} onClick={() => setParams({ dialog: kind }, { replace: true })}>
          Add {kind}
        </Button>
      </Toolbar>
      <Table
        label={`${title}s`}
        rows={names.filter((name) => matchesName(name, filter))}
        rowKey={(name) => name}
        selectedKey={selected}
        onSelect={(name) => setParams({ user: undefined, role: undefined, [kind]: name })}
        empty={
          <Empty icon={icon} title={filter ? `No ${kind} matches` : `This keyspace has no ${kind}s`}>
            {filter ? "Change the filter." : advice}
          </Empty>
        }
        columns={[{ title, cell: (name) => <UserText text={name} />, sortBy: (name) => name }, ...columns]}
      />
    </>
  );
}
