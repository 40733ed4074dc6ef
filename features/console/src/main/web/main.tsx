import { createRoot } from "react-dom/client";
import { HashRouter } from "react-router";
import "./ui";
import { Shell } from "./shell/Shell";
import "./pages";

// Without transitions, a field that the address controls keeps its cursor.
createRoot(document.getElementById("root") as HTMLElement).render(
  <HashRouter useTransitions={false}>
    <Shell />
  </HashRouter>,
);
