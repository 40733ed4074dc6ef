import { useState } from "react";
import { asApiError, declinedLogins, logIn, loginFor, loginPrompt, useSession } from "../api";
import { escapeText } from "../formats";
import { Button, Dialog, describeError, Field, Notice, TextInput } from "../ui";

const NO_QUORUM =
  "A login needs a quorum, and the cluster has none at present. Start the missing members, and try again.";

function explain(cause: unknown): string {
  const error = asApiError(cause);
  if (error.message.startsWith("authentication failed")) return "The user or the password is wrong.";
  if (error.transient && error.code !== "UNREACHABLE") return NO_QUORUM;
  return describeError(error);
}

/** Opens above the page, which keeps its state and its drafts. */
export function LoginDialog({ keyspace }: { keyspace: string }) {
  const [previous] = useState(() => loginFor(keyspace));
  const expired = previous !== undefined && !previous.token;
  const [user, setUser] = useState(expired ? previous.user : "");
  const session = useSession();
  const [password, setPassword] = useState("");
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState<string>();
  const submit = async () => {
    if (busy) return;
    setBusy(true);
    setFailure(undefined);
    try {
      await logIn(keyspace, user, password);
      declinedLogins.delete(keyspace);
      loginPrompt.set(undefined);
    } catch (error) {
      setFailure(explain(error));
      setPassword("");
      setBusy(false);
    }
  };
  const decline = () => {
    declinedLogins.add(keyspace);
    loginPrompt.set(undefined);
  };
  return (
    <div className="login">
      <Dialog
        title="Log in"
        busy={busy}
        onClose={decline}
        onSubmit={submit}
        footer={
          <Button type="submit" variant="primary" disabled={busy}>
            Log in
          </Button>
        }
      >
        <p className="muted">
          {expired && "Your login has expired. The page keeps your work. "}
          The keyspace <strong>{escapeText(keyspace)}</strong> needs a user.
        </p>
        <Field label="User">
          <TextInput value={user} onChange={setUser} autoComplete="username" required />
        </Field>
        <Field label="Password">
          <TextInput type="password" value={password} onChange={setPassword} autoComplete="current-password" />
        </Field>
        {!failure && session?.keyspace === keyspace && !session.has_leader && (
          <Notice tone="warning">{NO_QUORUM}</Notice>
        )}
        {failure && <Notice tone="danger">{failure}</Notice>}
        {!window.isSecureContext && (
          <Notice tone="warning">This connection has no TLS, so others on the network can read the password.</Notice>
        )}
      </Dialog>
    </div>
  );
}
