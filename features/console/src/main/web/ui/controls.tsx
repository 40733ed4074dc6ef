import { Search } from "lucide-static";
import { type ComponentProps, type KeyboardEvent, type MouseEvent, type ReactNode, useId } from "react";
import { Icon } from "./Icon";
import { toast } from "./toast";
import "./controls.css";

interface ButtonProps extends ComponentProps<"button"> {
  variant?: "default" | "primary" | "danger" | "ghost";
  small?: boolean;
  icon?: string;
  /** The name of a button that has only an icon. */
  label?: string;
  /** Disables the button and says why: as its title, and after a click, because a touch screen shows no title. */
  disabledReason?: string | false;
}

function refuse(event: MouseEvent, reason: string): void {
  event.preventDefault();
  // A dialog covers the toast, and shows its reason itself.
  if (!event.currentTarget.closest(".dialog-footer")) toast(reason, "warning");
}

export function Button({
  variant = "default",
  small,
  icon,
  label,
  disabledReason,
  children,
  className = "",
  onClick,
  ...rest
}: ButtonProps) {
  return (
    <button
      type="button"
      className={`button button-${variant} ${small ? "button-small" : ""} ${children ? "" : "button-square"} ${className}`}
      aria-label={label}
      aria-disabled={disabledReason ? true : undefined}
      title={disabledReason || label}
      onClick={disabledReason ? (event) => refuse(event, disabledReason) : onClick}
      {...rest}
    >
      {icon && <Icon of={icon} />}
      {children}
    </button>
  );
}

/** A label above one control, with a hint or an error below it. */
export function Field({
  label,
  hint,
  error,
  children,
}: {
  label: string;
  hint?: ReactNode;
  error?: string | false;
  children: ReactNode;
}) {
  return (
    <div className="field">
      {/* biome-ignore lint/a11y/noLabelWithoutControl: the control is the child */}
      <label>
        <span className="field-label">{label}</span>
        {children}
      </label>
      {error ? (
        <span className="field-error" role="alert">
          {error}
        </span>
      ) : (
        hint && <span className="field-hint">{hint}</span>
      )}
    </div>
  );
}

type TextProps<Tag extends "input" | "textarea"> = Omit<ComponentProps<Tag>, "onChange"> & {
  value: string;
  onChange(value: string): void;
  mono?: boolean;
};

export function TextInput({ onChange, mono, className = "", ...rest }: TextProps<"input">) {
  return (
    <input
      className={`input ${mono ? "mono" : ""} ${className}`}
      autoComplete="off"
      autoCapitalize="off"
      spellCheck={false}
      onChange={(event) => onChange(event.target.value)}
      {...rest}
    />
  );
}

export function TextArea({ onChange, mono, className = "", ...rest }: TextProps<"textarea">) {
  return (
    <textarea
      className={`input ${mono ? "mono" : ""} ${className}`}
      rows={4}
      spellCheck={false}
      onChange={(event) => onChange(event.target.value)}
      {...rest}
    />
  );
}

/** The filter of a page. The key `/` moves the focus to the first one. */
export function FilterInput({ label, className = "", ...rest }: TextProps<"input"> & { label: string }) {
  return (
    <span className={`filter ${className}`}>
      <Icon of={Search} />
      <TextInput aria-label={label} placeholder={label} data-filter {...rest} />
      {rest.value === "" && <kbd>/</kbd>}
    </span>
  );
}

export interface Choice<T extends string> {
  value: T;
  label: string;
  disabledReason?: string | false;
}

interface ChoiceProps<T extends string> {
  value: T;
  onChange(value: T): void;
  options: readonly Choice<T>[];
}

export function Select<T extends string>({
  options,
  onChange,
  className = "",
  ...rest
}: ChoiceProps<T> & Omit<ComponentProps<"select">, "onChange">) {
  return (
    <span className={`select ${className}`}>
      <select className="input" onChange={(event) => onChange(event.target.value as T)} {...rest}>
        {options.map((option) => (
          <option
            key={option.value}
            value={option.value}
            disabled={!!option.disabledReason}
            title={option.disabledReason || undefined}
          >
            {option.label}
          </option>
        ))}
      </select>
    </span>
  );
}

export function Checkbox({
  label,
  onChange,
  ...rest
}: Omit<ComponentProps<"input">, "onChange"> & { label: ReactNode; onChange(checked: boolean): void }) {
  return (
    <label className="checkbox">
      <input type="checkbox" onChange={(event) => onChange(event.target.checked)} {...rest} />
      {label}
    </label>
  );
}

/** A choice of two to five short options, side by side. */
export function Segmented<T extends string>({ label, options, value, onChange }: ChoiceProps<T> & { label: string }) {
  return (
    <fieldset className="segmented" aria-label={label}>
      {options.map((option) => (
        <button
          key={option.value}
          type="button"
          aria-pressed={option.value === value}
          aria-disabled={!!option.disabledReason}
          title={option.disabledReason || undefined}
          onClick={(event) => (option.disabledReason ? refuse(event, option.disabledReason) : onChange(option.value))}
        >
          {option.label}
        </button>
      ))}
    </fieldset>
  );
}

/** Tabs above the content of the selected one, which is `children`. */
export function Tabs<T extends string>({
  label,
  options,
  value,
  onChange,
  children,
}: Omit<ChoiceProps<T>, "options"> & {
  label: string;
  options: readonly (Choice<T> & { count?: ReactNode })[];
  children: ReactNode;
}) {
  const id = useId();
  const move = (event: KeyboardEvent) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!step) return;
    const usable = options.filter((option) => !option.disabledReason);
    const next = usable.at((usable.findIndex((option) => option.value === value) + step) % usable.length);
    if (!next) return;
    onChange(next.value);
    document.getElementById(id + next.value)?.focus();
  };
  return (
    <div className="tabs">
      <div role="tablist" aria-label={label} onKeyDown={move}>
        {options.map((option) => (
          <button
            key={option.value}
            id={id + option.value}
            type="button"
            role="tab"
            aria-selected={option.value === value}
            aria-disabled={!!option.disabledReason}
            title={option.disabledReason || undefined}
            tabIndex={option.value === value ? 0 : -1}
            onClick={(event) => (option.disabledReason ? refuse(event, option.disabledReason) : onChange(option.value))}
          >
            {option.label}
            {option.count !== undefined && <span className="tab-count">{option.count}</span>}
          </button>
        ))}
      </div>
      <div role="tabpanel" aria-labelledby={id + value}>
        {children}
      </div>
    </div>
  );
}
