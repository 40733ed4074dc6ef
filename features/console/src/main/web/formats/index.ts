export * from "./bytes";
export * from "./difference";
export * from "./kubernetes";
export * from "./numbers";
export * from "./pairs";
export * from "./ranges";
export * from "./shell";
export * from "./values";
