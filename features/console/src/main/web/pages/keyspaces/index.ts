import { Database } from "lucide-static";
import { registerPage } from "../../ui";
import { KeyspacesPage } from "./KeyspacesPage";

registerPage({
  path: "keyspaces",
  title: "Keyspaces",
  group: "Data",
  order: 50,
  icon: Database,
  component: KeyspacesPage,
  actions: [{ title: "Create a keyspace", params: { dialog: "create" } }],
});
