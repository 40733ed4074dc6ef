import "./tokens.css";
import "./base.css";

export * from "./address";
export * from "./Chart";
export * from "./controls";
export * from "./dialogs";
export * from "./display";
export * from "./download";
export * from "./Icon";
export * from "./layout";
export * from "./registry";
export * from "./states";
export * from "./Table";
export * from "./theme";
export * from "./timeSpan";
export * from "./ValueDiff";
export * from "./ValueView";
export * from "./VirtualList";
