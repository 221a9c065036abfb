/** Handles for the pods of a test's swarm. Each stays valid when its process, or its pod, is replaced. */
import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { ValidatorLink } from "../../cli/live/validator-status-stream.ts";
import { kubeletLayout } from "../../devnet/kubelet/directory-layout.ts";
import { referencesOf } from "../../devnet/kubelet/pod/spec.ts";
import type { SwarmObserver } from "../../devnet/live-swarm-state.ts";
import { pidFilePath, readLivePid } from "../../devnet/pid-files.ts";
import type { DevnetSite } from "../../devnet/sites/site.ts";
import { gatewayName } from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { eventually } from "../wait.ts";

/** What the handles of one swarm share. */
export interface PodHost {
  readonly site: DevnetSite;
  readonly observer: SwarmObserver;
  /** Names of the pods that get no new process. */
  readonly held: Set<string>;
}

/** Its methods throw if the pod or the process that they need does not exist. */
export class Pod {
  protected readonly host: PodHost;
  readonly #name: () => string;

  constructor(host: PodHost, name: () => string) {
    this.host = host;
    this.#name = name;
  }

  get name(): string {
    return this.#name();
  }

  /** Undefined while it has no process. */
  pid(): number | undefined {
    const { directory, namespace } = this.host.site;
    return readLivePid(pidFilePath(kubeletLayout(directory).run, `${namespace}.${this.name}`));
  }

  /** Returns a port of 127.0.0.1. */
  port(name: Parameters<typeof portAddress>[1]): number {
    const pod = this.host.observer.pod(this.name);
    const address = pod && portAddress(pod, name);
    // A pod that is being replaced comes back on the same ports. A workload's first pod has the workload's.
    const uses = this.host.site.cluster.ports.uses();
    const port = address?.split(":")[1] ?? uses.get(`${this.name.replace(/-0$/, "")} ${name}`);
    assert(port, `${this.name} has no port ${name}`);
    return Number(port);
  }

  /** Returns the directory of its first claim. */
  volume(): string {
    const pod = this.host.observer.pod(this.name);
    const claim = pod && referencesOf(pod).claims[0]?.split("/")[1];
    assert(claim, `${this.name} has no volume`);
    return join(this.host.observer.view.layout.volumes, claim);
  }

  /** Returns the lines of all its processes, oldest first. */
  logs(): readonly string[] {
    const file = join(this.host.observer.view.layout.logs, `${this.name}.log`);
    const files = [`${file}.1`, file].filter(existsSync);
    return files.flatMap((each) => readFileSync(each, "utf8").split("\n")).filter(Boolean);
  }

  /** Returns Prometheus' text format. The values may be a second old. */
  metrics(): Promise<string> {
    return this.#probe("/metrics");
  }

  /** Sums a metric's series; `label`, like `result="settled"`, selects some. Rejects for an unknown metric. */
  async metric(name: string, label = ""): Promise<number> {
    const text = await this.metrics();
    const series = [...text.matchAll(new RegExp(`^${name}(\\{.*\\})? (\\S+)$`, "gm"))];
    assert(series.length > 0 || text.includes(`# TYPE ${name} `), `${this.name} has no metric ${name}`);
    return series.reduce((sum, [, labels = "", value]) => sum + (labels.includes(label) ? Number(value) : 0), 0);
  }

  signal(signal: NodeJS.Signals): void {
    const pid = this.pid();
    assert(pid, `${this.name} has no process`);
    process.kill(pid, signal);
  }

  /** Resolves when the process is gone. The kubelet then starts another. */
  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const pid = this.pid();
    this.signal(signal);
    await eventually(() => assert(this.pid() !== pid, `${this.name} survives ${signal}`));
  }

  /** Like `kill`, but the pod stays without a process until `release`. */
  hold(signal?: NodeJS.Signals): Promise<void> {
    this.host.held.add(this.name);
    return this.kill(signal);
  }

  /** Resolves when the pod is ready again. */
  release(): Promise<void> {
    this.host.held.delete(this.name);
    return this.ready();
  }

  async restart(signal?: NodeJS.Signals): Promise<void> {
    await this.kill(signal);
    await this.ready();
  }

  /** Asks the process itself, because the pod's status may still be that of its predecessor. */
  async ready(): Promise<void> {
    await eventually(() => this.#probe("/readyz"));
  }

  async #probe(path: string): Promise<string> {
    const pod = this.host.observer.pod(this.name);
    // An archiver's port has another name.
    const port = this.port(pod && portAddress(pod, "health") ? "health" : "metrics");
    const url = `http://127.0.0.1:${port}${path}`;
    const response = await fetch(url, { signal: AbortSignal.timeout(30_000) }).catch((cause) => {
      throw new Error(`${this.name} does not answer ${path}`, { cause });
    });
    const text = await response.text();
    assert(response.ok, `${this.name} answers ${path} with ${response.status}: ${text}`);
    return text;
  }
}

/** Gateways have no claim. This folder stands in for one, where a test makes a gateway a netting writer. */
export function dataFolderOf(directory: string, pod: string): string {
  const folder = join(directory, "data", pod);
  mkdirSync(folder, { recursive: true });
  return folder;
}

export class Gateway extends Pod {
  constructor(host: PodHost, ordinal: number, group?: string) {
    super(host, () => `${gatewayName(host.site.name, group)}-${ordinal}`);
  }

  /** Where banks call it. */
  get url(): string {
    return `https://localhost:${this.port("clients")}`;
  }

  /** Is empty unless `configure` has made it the gateway's `dataDir`. */
  override volume(): string {
    return dataFolderOf(this.host.site.directory, this.name);
  }

  /** Kills it unless it is held, and resolves when it is ready again: without its journals, or with a `copy` of them. */
  async replaceVolume(copy?: string): Promise<void> {
    if (!this.host.held.has(this.name)) await this.hold();
    rmSync(this.volume(), { recursive: true });
    const volume = this.volume();
    if (copy) cpSync(copy, volume, { recursive: true });
    await this.release();
  }
}

/** The validator that holds a seat now: `name` is its identity. */
export class Validator extends Pod {
  readonly seat: string;

  constructor(host: PodHost, seat: string) {
    super(host, () => {
      const holder = host.observer.view.seats.find(({ name }) => name === seat);
      assert(holder, `there is no seat ${seat}`);
      return holder.identity;
    });
    this.seat = seat;
  }

  /** Where it serves RPC. */
  get url(): string {
    return `https://localhost:${this.port("rpc")}`;
  }

  get admin(): ValidatorLink["admin"] {
    return this.#link().admin;
  }

  get settlement(): ValidatorLink["settlement"] {
    return this.#link().settlement;
  }

  /** Takes the volume away, with its keys. The kubelet then ends the process, and the operator replaces the identity. */
  loseVolume(): void {
    renameSync(this.volume(), join(this.host.site.directory, `lost-${this.name}`));
  }

  #link(): ValidatorLink {
    const link = this.host.observer.view.links.find(({ seat }) => seat === this.seat);
    assert(link, `${this.seat} has no pod`);
    return link;
  }
}
