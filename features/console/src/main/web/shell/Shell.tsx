import { FileQuestion } from "lucide-static";
import { useEffect, useState } from "react";
import { Navigate, useLocation } from "react-router";
import { loginPrompt, unreachableSince, useObserved, userChanges } from "../api";
import { Empty, ErrorBoundary, Page, registeredPages, sidePanelSlot, ToastArea, useKeyspace } from "../ui";
import { CriticalNotice, MissingKeyspaceNotice, OpenAccessNotice, UnreachableNotice } from "./banners";
import { CommandPalette } from "./CommandPalette";
import { LoginDialog } from "./LoginDialog";
import { Sidebar } from "./Sidebar";
import { ShortcutList, useShortcuts } from "./shortcuts";
import { TopBar } from "./TopBar";
import { useClusterFacts } from "./useClusterFacts";
import "./shell.css";

const setSlot = (element: HTMLElement | null) => sidePanelSlot.set(element);

/** The frame around all pages. */
export function Shell() {
  const { pathname, search } = useLocation();
  const keyspace = useKeyspace();
  const pages = registeredPages();
  const page = pages.find((entry) => `/${entry.path}` === pathname);
  const [overlay, setOverlay] = useState<"palette" | "shortcuts">();
  const loginKeyspace = useObserved(loginPrompt);
  const unreachable = useObserved(unreachableSince);
  const user = useObserved(userChanges);
  const { keyspaceIsMissing } = useClusterFacts(page?.path === "overview");
  useShortcuts(setOverlay);
  useEffect(() => {
    document.title = page ? `${page.title} · ConcordKV` : "ConcordKV";
  }, [page]);
  if (pathname === "/" && pages.length > 0) return <Navigate to={`/${pages[0].path}${search}`} replace />;

  const close = () => setOverlay(undefined);
  return (
    <div className="shell">
      <Sidebar current={page} onShortcuts={() => setOverlay("shortcuts")} />
      <div className="shell-column">
        <header>
          <TopBar page={page} onSearch={() => setOverlay("palette")} />
          {unreachable !== undefined && <UnreachableNotice since={unreachable} />}
          {unreachable === undefined && page?.path !== "overview" && <CriticalNotice />}
          {keyspaceIsMissing && <MissingKeyspaceNotice keyspace={keyspace} path={page?.path ?? ""} />}
          <OpenAccessNotice />
        </header>
        <div className={unreachable === undefined ? "shell-content" : "shell-content stale"}>
          <main key={`${pathname} ${keyspace} ${user}`}>
            <ErrorBoundary>{page ? <page.component /> : <MissingPage />}</ErrorBoundary>
          </main>
          <div ref={setSlot} className="shell-side" />
        </div>
      </div>
      {overlay === "palette" && <CommandPalette onClose={close} />}
      {overlay === "shortcuts" && <ShortcutList page={page} onClose={close} />}
      {loginKeyspace !== undefined && <LoginDialog key={loginKeyspace} keyspace={loginKeyspace} />}
      <ToastArea />
    </div>
  );
}

function MissingPage() {
  return (
    <Page title="Not found">
      <Empty icon={FileQuestion} title="The console has no page at this address">
        Choose a page in the sidebar.
      </Empty>
    </Page>
  );
}
