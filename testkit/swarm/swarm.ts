/** A swarm for tests and benchmarks: a manifest, run by the real operator, with mutual TLS, on free ports. */

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { LoadTarget } from "../../cli/live/load/payer.ts";
import { readSeeds } from "../../cli/live/load/read-seeds.ts";
import { bundledPrograms } from "../../devnet/bundled-programs.ts";
import type { PodOverrides } from "../../devnet/kubelet/pod/reconciler-dependencies.ts";
import type { SwarmObserver } from "../../devnet/live-swarm-state.ts";
import { defaultBackoff } from "../../devnet/restart-backoff.ts";
import { addSwarm, type DevnetSite, type SiteOptions, saveCredentials, startSite } from "../../devnet/sites/site.ts";
import { waitUntilReady } from "../../devnet/wait-for-swarm-ready.ts";
import type { TlsPems } from "../../lib/service/tls-files.ts";
import { type ProcessResult, runProcess } from "../../lib/testing/run-process.ts";
import { defaultGroup } from "../../operator/api/spec/gateway-groups.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/status.ts";
import { validatorSwarms } from "../../operator/kube/kinds.ts";
import { type JsonRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { mainContainerName } from "../../operator/objects/containers.ts";
import { groupsByBank, specOfGroup } from "../../operator/objects/gateway-groups.ts";
import { type Component, tlsSubjectOf } from "../../operator/objects/names.ts";
import { type Bank, openBank } from "../bank/bank.ts";
import { waitForCondition } from "../wait.ts";
import { accessFor, issueToBank, testBanks } from "./bank-access.ts";
import { afterCurrentTest, createSwarmDirectory } from "./directory.ts";
import { addGovernorsProof } from "./governor-keys.ts";
import { deriveManifest } from "./manifests.ts";
import { type Objects, objectsOf } from "./objects.ts";
import { dataFolderOf, Gateway, Pod, type PodHost, Validator } from "./pods.ts";
import { reservePorts } from "./ports.ts";

/** A program's `config.json`, parsed and unchecked. */
type Config = ReturnType<typeof JSON.parse>;

/** A given `directory` is the caller's to remove. With the same `portBase`, a closed swarm continues from it. */
export interface SwarmOptions extends Partial<Omit<SiteOptions, "manifest" | "direct" | "overrides">> {
  /** Members dial each other through `cluster.links`, which can be cut and delayed. */
  readonly linked?: boolean;
  /** Registers `CN=BIC` for each bank without `access`. Otherwise those share the trial client, as the CLI does. */
  readonly ownCertificates?: boolean;
  /** By BIC: people's roles by their names, for `accessFor`. It gives those banks their own certificates too. */
  readonly people?: Readonly<Record<string, Parameters<typeof accessFor>[1]>>;
  /** Sets what a manifest cannot: returns a pod's configuration, given the operator's. Called often. */
  readonly configure?: (
    pod: { readonly name: string; readonly program: string; readonly dataFolder: () => string },
    config: Config,
  ) => object;
  /** Options of Node for the pods of one program, such as `gateway`. */
  readonly nodeOptions?: Readonly<Record<string, readonly string[]>>;
  /** Runs in that swarm's cluster, under its operator and options, and ends with it. */
  readonly beside?: Pick<Swarm, "cluster" | "directory">;
  /** Interrupts the wait for readiness. */
  readonly signal?: AbortSignal;
}

interface SwarmPods {
  /** Without a group, these two return the default gateways. */
  readonly gateway: (ordinal: number, group?: string) => Gateway;
  readonly gateways: (group?: string) => readonly Gateway[];
  /** Takes a seat's name, or its position in `view.seats`. */
  readonly validator: (seat: number | string) => Validator;
  readonly validators: () => readonly Validator[];
  /** Returns the leader of the current view, according to the validator that answers first. */
  readonly leader: () => Promise<Validator>;
  readonly pod: (name: string) => Pod;
  readonly pods: (component?: Component) => readonly Pod[];
  /** Returns the lines of every pod that ever ran, by its name. */
  readonly logs: () => ReadonlyMap<string, readonly string[]>;
}

interface SwarmResource extends Pick<SwarmObserver, "status" | "watch"> {
  /** Returns the elapsed milliseconds. Rejects with `what` and the status after `ms` of scaled time; default 120,000. */
  readonly waitForStatus: (
    what: string,
    holds: (status: ValidatorSwarmStatus) => boolean,
    ms?: number,
  ) => Promise<number>;
  /** Changes the ValidatorSwarm by a merge patch. Rejects if the API server refuses it. */
  readonly patch: (patch: JsonRecord) => Promise<void>;
  readonly patchSpec: (spec: JsonRecord) => Promise<void>;
}

export interface Swarm
  extends SwarmPods,
    SwarmResource,
    LoadTarget,
    AsyncDisposable,
    Pick<DevnetSite, "name" | "namespace" | "directory" | "api" | "cluster"> {
  /** Issues a client certificate: of the banks' authority if the spec's `access` names the subject, else of the site's. */
  readonly issue: DevnetSite["issue"];
  readonly site: DevnetSite;
  readonly observer: SwarmObserver;
  readonly view: SwarmObserver["view"];
  readonly objects: Objects;
  /** The gateways' certificate for validators as PEM, and as paths. It counts for nothing at a gateway. */
  readonly tls: TlsPems;
  readonly tlsFiles: ReturnType<typeof saveCredentials>;
  /** Returns a bank that uses all gateways of its present group, and is closed with the swarm. */
  readonly bank: (bic: string) => Bank;
  /** Runs `swarm ARGS` against this cluster, in its directory. */
  readonly cli: (...args: readonly string[]) => Promise<ProcessResult>;
  /** Resolves when every seat votes and every gateway takes payments. */
  readonly ready: () => Promise<void>;
  /** Keeps the directory after `close`. A failing test and a failing start do so by themselves. */
  readonly keepLogs: () => void;
  /** Ends every process. A swarm that a test started is closed with that test at the latest. */
  readonly close: () => Promise<void>;
}

/** Tests kill on purpose, again and again, and should not wait half a minute for it. */
const backoff = { ...defaultBackoff, maxMs: 2_000 };
const bankClients = { trialClient: testBanks, issueToBank };
/** What the swarms of one cluster share. */
const hosts = new WeakMap<Swarm["cluster"], { readonly held: Set<string>; readonly resources: AsyncDisposableStack }>();
const cliProgram = join(import.meta.dirname, "../../cli/main.ts");

/**
 * Resolves when the swarm is ready; if it rejects, no process is left. `manifest`: a document, or the name of one in
 * `manifests/`. `spec`: a merge patch, in which null removes a field and a list replaces the list.
 */
export async function startSwarm(manifest: string | object, spec: object = {}, options: SwarmOptions = {}) {
  const swarm = await launchSwarm(manifest, spec, options);
  try {
    await swarm.ready();
    return swarm;
  } catch (error) {
    swarm.keepLogs();
    await swarm.close();
    throw error;
  }
}

/** Like `startSwarm`, but resolves once the manifest is applied: a site is not ready before it has joined a chain. */
export async function launchSwarm(
  manifest: string | object,
  spec: object = {},
  options: SwarmOptions = {},
): Promise<Swarm> {
  const document = deriveManifest(manifest, spec);
  // A restored chain takes its governors from the checkpoint, and its manifest may have been applied already.
  if (!document.spec.restoreFrom) addGovernorsProof(document.metadata.name, document.spec.genesis?.governance);
  for (const bank of document.spec.genesis?.institutions ?? []) {
    const people = options.people?.[bank.bic];
    if (people || (options.ownCertificates && !bank.access)) bank.access = accessFor(`CN=${bank.bic}`, people);
  }
  const resources = new AsyncDisposableStack();
  let closed: Promise<void> | undefined;
  const close = () => (closed ??= resources.disposeAsync());
  let keepsLogs = false;
  function keepLogs(): void {
    keepsLogs = true;
  }

  async function ownDirectory(): Promise<string> {
    const { path, finish } = createSwarmDirectory();
    // `await using` closes the swarm before the test's result is known.
    const isInTest = await afterCurrentTest((hasFailed) => close().then(() => finish(hasFailed || keepsLogs)));
    if (!isInTest) resources.defer(() => finish(keepsLogs));
    return path;
  }

  try {
    const directory = options.beside?.directory ?? options.directory ?? (await ownDirectory());
    const swarm = await openSwarm(document, directory, options, resources);
    return { ...swarm, keepLogs, close, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Applies the manifest in a new cluster, or in that of `options.beside`. */
async function hostSwarm(
  manifest: SiteOptions["manifest"],
  directory: string,
  options: SwarmOptions,
  resources: AsyncDisposableStack,
) {
  if (options.beside) {
    const host = hosts.get(options.beside.cluster)!;
    host.resources.defer(() => resources.disposeAsync());
    const site = await addSwarm(options.beside.cluster, { manifest, portBase: 0, ...bankClients });
    resources.defer(site.close);
    return { site, held: host.held, problems: [] };
  }
  const programs = await bundledPrograms();
  const held = new Set<string>();
  const problems: string[] = [];
  const site = await startSite({
    backoff,
    ...bankClients,
    onProblem: (problem) => problems.push(problem),
    ...options,
    manifest,
    directory,
    portBase: options.portBase ?? resources.adopt(await reservePorts(), ({ release }) => release()).base,
    direct: !options.linked,
    programs: { ...programs, ...options.programs },
    overrides: overridePods(held, directory, options),
  });
  resources.defer(site.close);
  hosts.set(site.cluster, { held, resources });
  return { site, held, problems };
}

async function openSwarm(
  manifest: SiteOptions["manifest"],
  directory: string,
  options: SwarmOptions,
  resources: AsyncDisposableStack,
) {
  const { signal = new AbortController().signal } = options;
  const { site, held, problems } = await hostSwarm(manifest, directory, options, resources);
  const observer = site.observe();
  resources.defer(observer.close);
  const { name, namespace, api, cluster } = site;
  const pods = podsOf({ site, observer, held });
  const tls = await site.issue(tlsSubjectOf(name, namespace, "gateway"));
  const trial = { ca: tls.ca, cert: testBanks.certificate, key: testBanks.key };
  async function issue(subject: string): Promise<TlsPems> {
    const principals = observer.view.swarm.spec.genesis.institutions.flatMap(({ access }) => access?.principals ?? []);
    const isOfBank = principals.some(({ subjects }) => subjects?.includes(subject));
    return isOfBank ? { ca: tls.ca, ...(await issueToBank(subject)) } : site.issue(subject);
  }

  const banks = new Map<string, Bank>();
  function bank(bic: string): Bank {
    if (!banks.has(bic)) {
      const index = observer.view.swarm.spec.genesis.institutions.findIndex((each) => each.bic === bic);
      const gateways = () => pods.gateways(groupsByBank(observer.view.swarm.spec).get(bic)).map(({ url }) => url);
      const opened = openBank({ bic, tls: index < 0 ? trial : site.gateway(index).tls, gateways, bankOf: bank });
      banks.set(bic, resources.use(opened));
    }
    return banks.get(bic)!;
  }

  return {
    ...pods,
    ...resourceOf(site, observer),
    name,
    namespace,
    directory,
    api,
    cluster,
    issue,
    site,
    observer,
    tls,
    bank,
    view: observer.view,
    objects: objectsOf(cluster),
    tlsFiles: saveCredentials(join(directory, "tls", options.beside ? name : "swarm"), tls),
    seeds: () => readSeeds(api, namespace, name),
    cli(...args: readonly string[]) {
      const env = { ...process.env, SWARM_DIR: directory, KUBECONFIG: cluster.kubeconfig };
      return runProcess(process.execPath, [cliProgram, ...args], { env, cwd: directory });
    },
    async ready() {
      const outcome = await Promise.race([waitUntilReady(observer, () => {}, signal), site.failed]);
      if (outcome.kind === "failed") throw new Error([outcome.reason, ...problems].join("\n"));
    },
  };
}

function overridePods(
  held: ReadonlySet<string>,
  directory: string,
  { configure, nodeOptions }: SwarmOptions,
): PodOverrides {
  return {
    isHeld: (pod) => held.has(pod),
    nodeOptions: (pod) => nodeOptions?.[mainContainerName(pod)] ?? [],
    configMap(pod, map) {
      const text = textAt(map["data"], "config.json");
      if (!configure || text === "") return map;
      const { name } = pod.metadata;
      const dataFolder = () => dataFolderOf(directory, name);
      const config = configure({ name, program: mainContainerName(pod), dataFolder }, JSON.parse(text));
      return { ...map, data: { ...(map["data"] as JsonRecord), "config.json": JSON.stringify(config) } };
    },
  };
}

function podsOf(host: PodHost): SwarmPods {
  const { observer } = host;
  const { view } = observer;
  const pod = (name: string) => new Pod(host, () => name);
  const gateway = (ordinal: number, group?: string) => new Gateway(host, ordinal, group);
  const componentOf = (name: string) => observer.pod(name)?.metadata.labels?.["app.kubernetes.io/component"];
  function validator(seat: number | string): Validator {
    const name = typeof seat === "string" ? seat : view.seats[seat]?.name;
    assert(name, `there is no seat ${seat}`);
    return new Validator(host, name);
  }
  return {
    pod,
    gateway,
    validator,
    gateways(group = defaultGroup) {
      const { replicas } = specOfGroup(view.swarm.spec, group).gateway;
      return Array.from({ length: replicas }, (_, ordinal) => gateway(ordinal, group));
    },
    validators: () => view.seats.map(({ name }) => validator(name)),
    pods: (component) =>
      observer
        .pods()
        .filter((name) => !component || componentOf(name) === component)
        .sort()
        .map(pod),
    async leader() {
      const { leader } = await Promise.any(view.links.map(({ admin }) => admin.getStatus({})));
      return validator(leader);
    },
    logs() {
      const names = readdirSync(view.layout.logs).flatMap((file) => /.*(?=\.log$)/.exec(file) ?? []);
      return new Map(names.map((name) => [name, pod(name).logs()]));
    },
  };
}

function resourceOf({ cluster, name }: DevnetSite, { status, watch }: SwarmObserver): SwarmResource {
  async function patch(value: JsonRecord): Promise<void> {
    await objectsOf(cluster).patch(validatorSwarms, name, value);
  }
  return {
    status,
    watch,
    patch,
    patchSpec: (spec) => patch({ spec }),
    waitForStatus(what, holds, ms = 120_000) {
      const matches = (now = status()) => now !== undefined && holds(now);
      const waiting = waitForCondition(watch, matches, ms, () => `${what}. ${JSON.stringify(status())}`);
      return Promise.race([waiting, cluster.failed]);
    },
  };
}
