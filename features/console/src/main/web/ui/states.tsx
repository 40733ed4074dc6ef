// The states of a panel: loading, empty, failed, stale, and filled.
import { CircleAlert, Clock, Inbox, Lock, RotateCw } from "lucide-static";
import { Component, type ReactNode } from "react";
import {
  type ApiError,
  asApiError,
  loginPrompt,
  type Query,
  unreachableSince,
  useMembers,
  useNow,
  useObserved,
} from "../api";
import { escapeText, formatAge } from "../formats";
import { Button } from "./controls";
import { Icon } from "./Icon";
import "./states.css";

/** Grey bars in place of `rows` rows, or one block of `height` pixels. */
export function Skeleton({ rows = 5, height }: { rows?: number; height?: number }) {
  const widths = Array.from({ length: height ? 1 : rows }, (_, row) => 92 - ((row * 17) % 41));
  return (
    <div className="skeleton" role="status" aria-label="Loading">
      {widths.map((width) => (
        <span key={width} style={height ? { height } : { width: `${width}%` }} />
      ))}
    </div>
  );
}

/** One sentence, and the next step as `children` or `action`. */
export function Empty({
  icon = Inbox,
  title,
  action,
  children,
}: {
  icon?: string;
  title: string;
  action?: ReactNode;
  children?: ReactNode;
}) {
  return (
    <div className="state">
      <span className="state-icon tone-neutral">
        <Icon of={icon} size={18} />
      </span>
      <strong>{title}</strong>
      {children && <div className="muted">{children}</div>}
      {action}
    </div>
  );
}

/** The cause of an error as a sentence, with the next step if the server names none. */
export function describeError(cause: unknown): string {
  const error = asApiError(cause);
  const text = escapeText(error.message)
    .replace(/^\w/, (letter) => letter.toUpperCase())
    .replace(/\.?$/, ".");
  if (error.needsLogin) return `This needs a user of the keyspace ${escapeText(error.keyspace)}.`;
  if (/^(no leader|request timed out)/.test(error.message)) return `${text} The cluster may have lost its quorum.`;
  if (/^permission denied(: user .* lacks the role root)?$/s.test(error.message))
    return `${text} Your user lacks the role for this in the keyspace ${escapeText(error.keyspace)}.`;
  return text;
}

/** An error inside its panel, with its cause, the member, and Retry or Log in. */
export function ErrorState({ error, onRetry }: { error: ApiError; onRetry?: () => void }) {
  const { self } = useMembers();
  const refused = error.needsLogin || error.code === "PERMISSION_DENIED";
  return (
    <div className="state" role="alert">
      <span className={`state-icon tone-${refused ? "neutral" : "danger"}`}>
        <Icon of={refused ? Lock : CircleAlert} size={18} />
      </span>
      <strong>{refused ? "No access" : "This could not be loaded"}</strong>
      <div className="muted">{describeError(error)}</div>
      {!refused && (
        <div className="faint small">
          Member {escapeText(self?.name || location.host)} · {error.code}
        </div>
      )}
      {refused ? (
        <Button onClick={() => loginPrompt.set(error.keyspace)}>Log in</Button>
      ) : (
        onRetry && (
          <Button icon={RotateCw} onClick={onRetry}>
            Retry
          </Button>
        )
      )}
    </div>
  );
}

/** The age of data that could not be renewed. */
export function StaleNote({ since, error }: { since: number; error?: ApiError }) {
  const now = useNow();
  return (
    <div className="stale-note" role="status">
      <Icon of={Clock} size={12} />
      <span className="truncate">
        Data from {formatAge(now - since)} ago. {error && describeError(error)}
      </span>
    </div>
  );
}

/** Shows the state of a query: a skeleton, an error, or `children` with the data, dimmed if it is stale. */
export function Loaded<T>({
  query,
  skeleton = <Skeleton />,
  children,
}: {
  query: Query<T>;
  skeleton?: ReactNode;
  children(data: T): ReactNode;
}) {
  const unreachable = useObserved(unreachableSince) !== undefined;
  const { data, error, updatedAt = 0 } = query;
  if (error && (data === undefined || !(error.transient || error.needsLogin)))
    return <ErrorState error={error} onRetry={query.reload} />;
  if (data === undefined) return skeleton;
  // The shell dims the whole page while its member is unreachable.
  const stale = error !== undefined && !unreachable;
  return (
    <>
      {stale && <StaleNote since={updatedAt} error={error} />}
      <div className={stale ? "loaded stale" : "loaded"}>{children(data)}</div>
    </>
  );
}

/** Keeps a fault of the console's code inside one panel. */
export class ErrorBoundary extends Component<{ children: ReactNode }, { error?: ApiError }> {
  override state: { error?: ApiError } = {};

  static getDerivedStateFromError(error: unknown) {
    return { error: asApiError(error) };
  }

  override render() {
    const { error } = this.state;
    return error ? (
      <ErrorState error={error} onRetry={() => this.setState({ error: undefined })} />
    ) : (
      this.props.children
    );
  }
}
