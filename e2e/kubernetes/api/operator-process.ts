/** Runs `operator/main.ts` as in a cluster: a separate process with its service account's token and permissions. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createWriteStream, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { isRecord, type JsonRecord, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import type { Suite } from "./api-clients-fixture.ts";

const root = join(import.meta.dirname, "../../..");

export interface OperatorProcess {
  readonly name: string;
  /** Whether the operator's last log line about the election says that it leads. */
  readonly isLeader: () => boolean;
  readonly lines: () => readonly JsonRecord[];
  /** Port of its probes and metrics; 0 until it listens. */
  readonly port: () => number;
  /** Sends the signal; resolves with the exit code, or the signal's name. */
  readonly kill: (signal: NodeJS.Signals) => Promise<number | string>;
}

/** A kubeconfig with the account's token, like that of a pod with this account. */
export async function writeAccountKubeconfig(suite: Suite, namespace: string, account: string): Promise<string> {
  const token = (await suite.kubectl(["create", "token", account, "-n", namespace, "--duration=1h"])).trim();
  const admin: unknown = JSON.parse(readFileSync(suite.plane.kubeconfig, "utf8"));
  const file = join(suite.plane.directory, `${account}.kubeconfig`);
  const users = [{ name: "local", user: { token } }];
  writeFileSync(file, JSON.stringify({ ...(isRecord(admin) ? admin : {}), users }), { mode: 0o600 });
  return file;
}

/** Its log is `NAME.log` in `directory`. */
export function startOperatorProcess(
  directory: string,
  name: string,
  kubeconfig: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): OperatorProcess {
  const child: ChildProcess = spawn(
    process.execPath,
    [join(root, "operator/main.ts"), "--kubeconfig", kubeconfig, "--health-address", "127.0.0.1:0", ...args],
    { env: { PATH: process.env["PATH"], POD_NAME: name, ...env }, stdio: ["ignore", "pipe", "inherit"] },
  );
  const log = createWriteStream(join(directory, `${name}.log`));
  const lines: JsonRecord[] = [];
  let leads = false;
  let port = 0;
  if (child.stdout)
    createInterface({ input: child.stdout }).on("line", (text) => {
      log.write(`${text}\n`);
      const line: unknown = JSON.parse(text);
      if (!isRecord(line)) return;
      lines.push(line);
      const event = textAt(line, "event");
      if (event === "leading") leads = true;
      if (event === "stopped-leading") leads = false;
      if (event === "started") port = Number(textAt(line, "ports"));
    });
  const closed = once(child, "close");
  // The operator ends with its parent, even when that fails.
  const onExit = () => void child.kill("SIGKILL");
  process.once("exit", onExit);
  return {
    name,
    isLeader: () => leads && child.exitCode === null && child.signalCode === null,
    lines: () => lines,
    port: () => port,
    async kill(signal) {
      child.kill(signal);
      const [code, killedBy] = await closed;
      process.off("exit", onExit);
      log.end();
      return typeof code === "number" ? code : String(killedBy);
    },
  };
}
