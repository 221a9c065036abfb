/** Starts a measured swarm, and issues its banks' certificates. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { createSecureContext, type SecureContext } from "node:tls";
import { createAuthority } from "../../operator/certificates/authority.ts";
import type { StartOptions } from "../system-under-test.ts";
import type { ClusterOptions, Pod } from "./cluster-process.ts";
import { type Bank, readManifest, type Setup } from "./manifests.ts";

export interface Swarm {
  readonly banks: readonly (Bank & { readonly secureContext: SecureContext })[];
  readonly pods: readonly Pod[];
  readonly directory: string;
  /** Ends the processes. Their data and logs are removed unless `keepData` is set. */
  readonly close: (keepData: boolean) => Promise<void>;
}

const validMs = 90 * 86_400_000;
const startTimeoutMs = 240_000;

/** `root` is the build's directory. Resolves when every pod is ready. */
export async function startSwarm(root: string, setup: Setup, options: StartOptions): Promise<Swarm> {
  const authority = await createAuthority({ subject: "CN=banks", validMs, now: Date.now });
  async function issue(subject: string) {
    const { certificate, key } = await authority.issue({ subject, addresses: ["127.0.0.1"], validMs });
    return { ca: authority.certificate, cert: certificate, key };
  }
  const banks = await Promise.all(
    readManifest(root, setup).banks.map(async (bank) => ({
      ...bank,
      secureContext: createSecureContext(await issue(bank.certificateSubject)),
    })),
  );
  const directory = mkdtempSync(resolve(options.directory, `${setup}-`));
  const cluster: ClusterOptions = {
    root,
    setup,
    directory,
    portBase: options.portBase,
    tls: await issue("CN=gateway"),
  };
  const host = fork(join(import.meta.dirname, "cluster-process.ts"), {
    cwd: root,
    execPath: join(root, "node_modules/.bin/node"),
    env: { ...process.env, CLUSTER_OPTIONS: JSON.stringify(cluster) },
  });
  const ended = once(host, "exit").then(() => []);
  const signal = AbortSignal.any([options.signal, AbortSignal.timeout(startTimeoutMs)]);
  const pods: Pod[] | undefined = (await Promise.race([once(host, "message", { signal }).catch(() => []), ended]))[0];
  async function close(keepData: boolean): Promise<void> {
    host.kill("SIGKILL");
    for (const { pid } of pods ?? []) if (existsSync(`/proc/${pid}`)) process.kill(pid, "SIGKILL");
    await ended;
    if (!keepData) await rm(directory, { recursive: true, force: true, maxRetries: 10 });
  }
  if (pods) return { banks, pods, directory, close };
  await close(!options.signal.aborted);
  throw new Error(`the swarm did not start; its logs are in ${directory}`);
}
