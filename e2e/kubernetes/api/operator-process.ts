/** Runs `operator/main.ts` as in a cluster: a separate process with its service account's token and permissions. */
import { createWriteStream, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startProgram } from "../../../lib/testing/program-process.ts";
import { isRecord, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import type { Suite } from "../api-clients-fixture.ts";

const root = join(import.meta.dirname, "../../..");

export type OperatorProcess = ReturnType<typeof startOperatorProcess>;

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
) {
  const flags = ["--kubeconfig", kubeconfig, "--health-address", "127.0.0.1:0", ...args];
  const { child, lines, kill } = startProgram([join(root, "operator/main.ts"), ...flags], {
    env: { PATH: process.env["PATH"], POD_NAME: name, ...env },
  });
  child.stdout!.pipe(createWriteStream(join(directory, `${name}.log`)));
  child.stderr!.pipe(process.stderr);
  const lastOf = (...events: string[]) => lines.findLast((line) => events.includes(textAt(line, "event")));
  return {
    name,
    /** Whether the operator's last log line about the election says that it leads. */
    isLeader: () =>
      lastOf("leading", "stopped-leading")?.["event"] === "leading" && (child.exitCode ?? child.signalCode) === null,
    lines: () => lines,
    /** Port of its probes and metrics; 0 until it listens. */
    port: () => Number(textAt(lastOf("started"), "ports")),
    kill,
  };
}
