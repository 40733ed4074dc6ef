import { Activity } from "lucide-static";
import { registerPage } from "../../ui";
import { WatchPage } from "./WatchPage";

registerPage({ path: "watch", title: "Live watch", group: "Data", order: 20, icon: Activity, component: WatchPage });
