import { Keyboard, Moon, Sun } from "lucide-static";
import { useMembers, useObserved, useSession } from "../api";
import {
  Button,
  darkTheme,
  href,
  Icon,
  MemberName,
  PAGE_GROUPS,
  type PageEntry,
  registeredPages,
  switchTheme,
} from "../ui";
import logo from "./logo.svg";

export function Sidebar({ current, onShortcuts }: { current?: PageEntry; onShortcuts(): void }) {
  const dark = useObserved(darkTheme);
  const { self } = useMembers();
  const version = useSession()?.version;
  return (
    <nav className="sidebar" aria-label="Pages">
      <a className="sidebar-brand" href={href("")} aria-label="ConcordKV">
        <img src={logo} alt="" width={24} height={24} />
        <span>ConcordKV</span>
      </a>
      <div className="sidebar-groups">
        {PAGE_GROUPS.map((group) => {
          const pages = registeredPages().filter((page) => page.group === group);
          return (
            pages.length > 0 && (
              <div key={group ?? ""} className="sidebar-group">
                {group && <span className="sidebar-heading">{group}</span>}
                {pages.map((page) => (
                  <a
                    key={page.path}
                    href={href(page.path)}
                    title={page.title}
                    aria-current={page === current ? "page" : undefined}
                  >
                    <Icon of={page.icon} size={16} />
                    <span>{page.title}</span>
                  </a>
                ))}
              </div>
            )
          );
        })}
      </div>
      <div className="sidebar-footer">
        <span className="sidebar-member row grow small muted" title="The member that serves this page">
          {self && <MemberName id={self.ID} />}
          {version && <span className="faint truncate">{version.replace("-SNAPSHOT", "")}</span>}
        </span>
        <Button variant="ghost" icon={Keyboard} label="Keyboard shortcuts" onClick={onShortcuts} />
        <Button
          variant="ghost"
          icon={dark ? Sun : Moon}
          label={dark ? "Light theme" : "Dark theme"}
          onClick={switchTheme}
        />
      </div>
    </nav>
  );
}
