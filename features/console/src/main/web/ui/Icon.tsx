import { createElement, type ReactElement } from "react";

const shapes = new Map<string, ReactElement[]>();

/** The policy of the page forbids markup from strings, so the flat list of shapes becomes elements. */
function shapesOf(svg: string): ReactElement[] {
  let parsed = shapes.get(svg);
  if (!parsed) {
    parsed = [...svg.matchAll(/<(\w+)([^<>]*)\/>/g)].map(([, tag, attributes], key) => {
      const pairs = [...attributes.matchAll(/([\w-]+)="([^"]*)"/g)].map(([, name, value]) => [name, value]);
      return createElement(tag, { key, ...Object.fromEntries(pairs) });
    });
    shapes.set(svg, parsed);
  }
  return parsed;
}

/** An icon of `lucide-static`, in the colour of the text: `<Icon of={KeyRound} />`. Screen readers skip it. */
export function Icon({ of, size = 14 }: { of: string; size?: number }) {
  return (
    <svg
      className="icon"
      width={size}
      height={size}
      viewBox="0 0 24 24"
      fill="none"
      stroke="currentColor"
      strokeWidth={2}
      strokeLinecap="round"
      strokeLinejoin="round"
      aria-hidden="true"
    >
      {shapesOf(of)}
    </svg>
  );
}
