import { CircleAlert, CircleCheck } from "lucide-static";
import { Observable, useObserved } from "../api";
import { escapeText } from "../formats";
import { Icon } from "./Icon";
import "./dialogs.css";

const TOAST_MILLIS = 6000;
const lastToast = new Observable<{ text: string; tone: "ok" | "warning" } | undefined>(undefined);

/** Shows a message for some seconds. An error belongs inside its panel or dialog, as long as that exists. */
export function toast(text: string, tone: "ok" | "warning" = "ok"): void {
  const shown = { text, tone };
  lastToast.set(shown);
  setTimeout(() => lastToast.get() === shown && lastToast.set(undefined), TOAST_MILLIS);
}

export function ToastArea() {
  const shown = useObserved(lastToast);
  return (
    <div role="status">
      {shown && (
        <div className={`toast tone-${shown.tone}`}>
          <Icon of={shown.tone === "ok" ? CircleCheck : CircleAlert} />
          <span className="wrap">{escapeText(shown.text)}</span>
        </div>
      )}
    </div>
  );
}
