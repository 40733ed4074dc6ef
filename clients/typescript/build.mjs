// Builds the package. Both module systems load the same CommonJS code, so each class exists once. ES modules get
// wrappers with declarations of their own, since the types of Protobuf differ between the two systems.

import { execSync } from "node:child_process";
import { copyFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { posix } from "node:path";

const run = (command) => execSync(command, { stdio: "inherit" });

rmSync("dist", { recursive: true, force: true });
copyFileSync("../../LICENSE", "LICENSE");
run("buf generate");
run("tsc --emitDeclarationOnly");
run("tsc --module commonjs --moduleResolution bundler --verbatimModuleSyntax false --outDir dist/cjs");
writeFileSync("dist/cjs/package.json", '{ "type": "commonjs", "sideEffects": false }\n');
for (const entry of readdirSync("dist/cjs", { recursive: true })) {
  const file = entry.replaceAll("\\", "/");
  if (file !== "index.js" && !file.endsWith("_pb.js")) continue;
  const code = posix.relative(posix.dirname(`dist/esm/${file}`), `dist/cjs/${file}`);
  writeFileSync(`dist/esm/${file}`, `export * from "${code}";\n`);
}
