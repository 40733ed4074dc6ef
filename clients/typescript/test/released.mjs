// Fails if the built package breaks a released API. The argument is a directory that clients/released.sh fills.
// The compiler checks that the exported values are assignable to the released ones, and that each exported type keeps
// its properties or strings. Assignability alone would miss a removed optional property.

import { spawnSync } from "node:child_process";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";

const work = "build/released";

function compile(project, file, compilerOptions) {
  const config = { extends: "../../tsconfig.json", compilerOptions, include: [file] };
  writeFileSync(`${work}/${project}`, JSON.stringify(config));
  const { status, error } = spawnSync("tsc", ["-p", `${work}/${project}`], { stdio: "inherit" });
  if (error) throw error;
  if (status !== 0) process.exit(1);
}

rmSync(work, { recursive: true, force: true });
cpSync(`${process.argv[2]}/clients/typescript/src`, `${work}/src`, { recursive: true });
// `buf breaking` compares the messages.
cpSync("src/proto", `${work}/src/proto`, { recursive: true });
compile("emit.json", "src", { rootDir: "src", outDir: "old", emitDeclarationOnly: true, noCheck: true });
cpSync("dist/esm", `${work}/now`, { recursive: true });

// A class with private members is assignable only to itself. Generic types get defaults, so that a name is a type.
for (const file of readdirSync(work, { recursive: true }).filter((name) => name.endsWith(".d.ts"))) {
  const text = readFileSync(`${work}/${file}`, "utf8")
    .replace(/^ +(#private|private (?!constructor).*);$/gm, "")
    .replace(/^(export (?:interface|type|declare class) \w+<[^<=>]+)>/gm, "$1 = any>");
  writeFileSync(`${work}/${file}`, text);
}

// The types are the exports that start with a capital letter, except for constants such as ALL_KEYS.
const exported = readFileSync(`${work}/old/index.d.ts`, "utf8").match(/\b[A-Z][a-z]\w*(?=,| \})/g);
const lines = [
  'import * as now from "./now/index.js";',
  'import type * as old from "./old/index.js";',
  "type Names<T> = T extends string ? T : keyof T;",
  "export const values: typeof old = now;",
  ...exported.map((type) => `export const ${type} = (name: Names<old.${type}>): Names<now.${type}> => name;`),
];
writeFileSync(`${work}/check.ts`, lines.join("\n"));
compile("check.json", "check.ts", { rootDir: ".", noEmit: true, skipLibCheck: false });
