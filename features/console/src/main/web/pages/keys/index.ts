import { FolderTree } from "lucide-static";
import { registerPage } from "../../ui";
import { KeysPage } from "./KeysPage";

registerPage({
  path: "keys",
  title: "Keys",
  group: "Data",
  order: 10,
  icon: FolderTree,
  component: KeysPage,
  actions: [
    { title: "Create a key", params: { dialog: "create" } },
    { title: "Import keys", params: { dialog: "import" } },
    { title: "Show the keys at an old revision", params: { dialog: "revision" } },
  ],
  shortcuts: [
    { keys: "← →", effect: "Close or open the folder" },
    { keys: "Ctrl S", effect: "Save the value" },
  ],
});
