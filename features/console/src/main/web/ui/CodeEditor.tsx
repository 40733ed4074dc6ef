// The text editor. It is large, so `ValueView` loads it on demand.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { yaml } from "@codemirror/lang-yaml";
import { bracketMatching, HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { EditorState, type Extension } from "@codemirror/state";
import { Decoration, EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { useLayoutEffect, useRef } from "react";
import { asciiOfHex, escapeText, HEX_LINE_BYTES, lineEndOf, type ValueFormat } from "../formats";

const THEME = EditorView.theme({
  "&": { height: "100%", fontSize: "var(--text-small)" },
  "&.cm-focused": { outline: "0" },
  ".cm-scroller": {
    fontFamily: "var(--font-mono)",
    lineHeight: "20px",
    fontVariantLigatures: "none",
    scrollbarWidth: "thin",
    scrollbarColor: "var(--border-strong) transparent",
  },
  ".cm-content": { padding: "8px 0", caretColor: "var(--text)" },
  ".cm-line": { padding: "0 12px" },
  ".cm-line[data-ascii]": { position: "relative", minWidth: `${4 * HEX_LINE_BYTES + 8}ch` },
  ".cm-line[data-ascii]::after": {
    content: "attr(data-ascii)",
    position: "absolute",
    top: "0",
    left: `${3 * HEX_LINE_BYTES + 4}ch`,
    color: "var(--text-faint)",
  },
  ".cm-gutters": {
    border: "0",
    borderRight: "1px solid var(--border)",
    background: "var(--surface-sunken)",
    color: "var(--text-faint)",
  },
  ".cm-lineNumbers .cm-gutterElement": { minWidth: "36px", padding: "0 8px" },
  ".escape": { borderRadius: "3px", background: "var(--accent-soft)", color: "var(--accent-text)" },
  "&.cm-focused .cm-matchingBracket": { background: "var(--accent-soft)" },
});

const COLORS = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--accent-text)" },
  { tag: tags.string, color: "var(--code-string)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--code-literal)" },
  { tag: [tags.comment, tags.punctuation, tags.meta], color: "var(--text-faint)" },
]);

const ESCAPES = highlightSpecialChars({
  specialChars: /(?!\t)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu,
  render: (code) =>
    Object.assign(document.createElement("span"), {
      className: "escape",
      textContent: escapeText(String.fromCodePoint(code)),
    }),
});

/** Shows the bytes of each visible line of hex as text beside it. */
const ASCII_COLUMN = EditorView.decorations.of((view) => {
  const lines = [];
  for (let at = view.viewport.from; at <= view.viewport.to;) {
    const line = view.state.doc.lineAt(at);
    if (line.length <= 3 * HEX_LINE_BYTES)
      lines.push(Decoration.line({ attributes: { "data-ascii": asciiOfHex(line.text) } }).range(line.from));
    at = line.to + 1;
  }
  return Decoration.set(lines);
});

function languageOf(format: ValueFormat): Extension {
  if (format === "hex") return ASCII_COLUMN;
  return [EditorView.lineWrapping, format === "text" ? [] : [format === "json" ? json() : yaml(), bracketMatching()]];
}

export interface CodeEditorProps {
  label: string;
  /** The editor begins anew with each new object. */
  source: { text: string; format: ValueFormat };
  /** Without it, the text is read-only. */
  onChange?(text: string): void;
}

export default function CodeEditor({ label, source, onChange }: CodeEditorProps) {
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const changed = useRef(onChange);
  changed.current = onChange;
  const readOnly = !onChange;
  const started = useRef<typeof source>(undefined);

  useLayoutEffect(() => {
    // The policy of the page admits the styles of the editor only in a shadow root.
    const element = host.current as HTMLDivElement;
    const root = element.shadowRoot ?? element.attachShadow({ mode: "open" });
    const editor = new EditorView({ root, parent: root });
    view.current = editor;
    return () => editor.destroy();
  }, []);

  useLayoutEffect(() => {
    const lineEnd = lineEndOf(source.text);
    const extensions = [
      EditorState.lineSeparator.of(lineEnd),
      EditorState.readOnly.of(readOnly),
      EditorView.clipboardInputFilter.of((text) => text.replace(/\r?\n/g, lineEnd)),
      EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
      EditorView.updateListener.of((update) => update.docChanged && changed.current?.(update.state.sliceDoc())),
      [THEME, ESCAPES, lineNumbers(), history(), syntaxHighlighting(COLORS), languageOf(source.format)],
      keymap.of([...defaultKeymap, ...historyKeymap]),
    ];
    // A change of the permissions keeps the typed text.
    const doc = started.current === source ? view.current?.state.sliceDoc() : source.text;
    started.current = source;
    view.current?.setState(EditorState.create({ doc, extensions }));
  }, [source, readOnly, label]);

  return <div ref={host} className="code-editor" />;
}
