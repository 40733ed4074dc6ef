// A real etcd, the one in the PATH.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "@playwright/test";
import { ENVIRONMENT, freePort } from "./servers";

export class Etcd {
  readonly url: string;
  private readonly directory = mkdtempSync(join(tmpdir(), "concordkv-console-etcd-"));
  private readonly process: ChildProcess;

  private constructor(url: string, peer: string) {
    this.url = url;
    const flags = [
      `--data-dir=${this.directory}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=default=${peer}`,
    ];
    this.process = spawn("etcd", flags, { env: ENVIRONMENT, stdio: "ignore" });
  }

  static async start(): Promise<Etcd> {
    const etcd = new Etcd(`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`);
    try {
      await once(etcd.process, "spawn").catch((cause) => {
        throw new Error("This test needs etcd in the PATH. `.ci/install` puts it into target/tools/bin.", { cause });
      });
      await expect(async () => expect((await fetch(`${etcd.url}/health`)).ok).toBe(true)).toPass({ timeout: 120_000 });
      return etcd;
    } catch (error) {
      await etcd.remove();
      throw error;
    }
  }

  async put(key: string, value: string): Promise<void> {
    const body = JSON.stringify({ key: btoa(key), value: btoa(value) });
    const response = await fetch(`${this.url}/v3/kv/put`, { method: "POST", body });
    if (!response.ok) throw new Error(`the put failed: ${await response.text()}`);
  }

  async remove(): Promise<void> {
    if (this.process.pid && this.process.kill("SIGKILL")) await once(this.process, "exit");
    rmSync(this.directory, { recursive: true, force: true });
  }
}
