/** A live view of a swarm: its seats from the API, which may change at any time, and its validators' reports. */
import { createEmitter } from "../../lib/emitter.ts";
import { defaultGroup } from "../../operator/api/spec/gateway-groups.ts";
import { readStatus, type ValidatorSwarmStatus } from "../../operator/api/status.ts";
import { checkValidatorSwarm, type ValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import type { ApiClient } from "../../operator/kube/api-client.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { startInformers } from "../../operator/kube/informers.ts";
import { configMaps, pods, validatorSwarms } from "../../operator/kube/kinds.ts";
import { isRecord, numberAt, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { mainContainerStatus } from "../../operator/objects/containers.ts";
import { groupLabels, groupsByBank, groupsOf, specOfGroup } from "../../operator/objects/gateway-groups.ts";
import { anchorName, genesisName, swarmOf } from "../../operator/objects/names.ts";
import { portAddress } from "../../operator/objects/pod.ts";
import { instanceLabel, isReady } from "../cluster/pods.ts";
import type { RpcEndpoint } from "../cluster/validator-client.ts";
import { createSeatTracker, type SeatTracker } from "./seat-tracker.ts";
import type { Seat } from "./seat-type.ts";
import { linkValidator, type ValidatorLink } from "./validator-status-stream.ts";

/** Current data of a swarm for the web page, the terminal and the samples. */
export interface LiveSwarm {
  readonly swarm: ValidatorSwarm;
  readonly endpoints: Endpoints;
  /** Returns the URL of a gateway that serves this bank. */
  readonly gatewayOf: (bic: string) => string;
  /** Seats by region, then by number. */
  readonly seats: readonly Seat[];
  /** Links to the validators that hold a seat, in the order of `seats`. */
  readonly links: readonly ValidatorLink[];
  readonly state: SeatTracker;
  /** The genesis document and the trust anchor that the operator has published; "" until it has. */
  readonly trust: () => { readonly genesis: string; readonly anchor: string };
}

/** Addresses of the swarm's services, once their pods have one. */
export interface Endpoints {
  /** Chain id, hexadecimal; empty before genesis. */
  readonly chainId: string;
  /** Host and port of the gateway's gRPC service; undefined until it has a pod. */
  readonly grpc?: string | undefined;
  /** URLs. With groups, that of the first one that has a gateway. */
  readonly gateway: string;
  readonly console: string;
  readonly seats: readonly {
    readonly seat: string;
    readonly identity: string;
    readonly region: string;
    readonly rpc: string;
    readonly metrics: string;
  }[];
}

/** An unexpected process exit. */
export interface Crash {
  readonly pod: string;
  /** `signal 9`, or `exit code 1`. */
  readonly cause: string;
}

export interface LiveObserver {
  readonly view: LiveSwarm;
  readonly status: () => ValidatorSwarmStatus | undefined;
  /** Resolves when the API's objects have been read once. */
  readonly synced: Promise<unknown>;
  /** Returns how to reach an identity's validator; undefined while its pod has no address. */
  readonly rpcOf: (identity: string) => RpcEndpoint | undefined;
  /** Returns the names of the existing pods. */
  readonly pods: () => readonly string[];
  readonly pod: (name: string) => StoredObject | undefined;
  /** True when every gateway accepts files, or the swarm has none. */
  readonly gatewayReady: () => boolean;
  /** Calls the listener after every change in the API. */
  readonly watch: (listener: () => void) => () => void;
  readonly onCrash: (listener: (crash: Crash) => void) => () => void;
  readonly close: () => Promise<void>;
}

export interface ObserverOptions {
  readonly api: ApiClient;
  readonly namespace: string;
  readonly swarm: ValidatorSwarm;
  /** URL of the console page. */
  readonly console?: string;
  /** Gateways and validators serve TLS, with certificates for `localhost`. */
  readonly secured?: boolean;
  /** Returns how to reach a validator; absent: at its pod's address. */
  readonly dial?: (pod: StoredObject) => RpcEndpoint | undefined;
}

interface Linked {
  readonly link: ValidatorLink;
  readonly seat: string;
}

export function observeSwarm(options: ObserverOptions): LiveObserver {
  const { api, namespace } = options;
  const { name } = options.swarm.metadata;
  const id = `${namespace}/${name}`;
  const closeController = new AbortController();
  const changes = createEmitter();
  const crashes = createEmitter<[Crash]>();
  const restarts = new Map<string, number>();
  const links = new Map<string, Linked>();
  const closings = new Set<Promise<void>>();
  const state = createSeatTracker([]);
  let { swarm } = options;
  let status: ValidatorSwarmStatus | undefined;
  let seats: readonly Seat[] = [];
  let lastRead: StoredObject | undefined;
  let dirty = false;

  const watched = startInformers({
    api,
    clock: systemClock,
    random: Math.random,
    scope: { kind: "namespaces", namespaces: [namespace] },
    kinds: watchedKinds(name),
    signal: closeController.signal,
    onObservation: () => {},
    onId() {
      // All changes of one turn of the event loop are handled together.
      if (dirty) return;
      dirty = true;
      queueMicrotask(() => {
        dirty = false;
        if (!closeController.signal.aborted) refresh();
      });
    },
  });
  const { objects } = watched;
  const ownPods = () =>
    objects.list(pods).filter((pod) => swarmOf(pod) === name && pod.metadata.deletionTimestamp === undefined);
  const podNamed = (pod: string) => objects.get(pods, `${namespace}/${pod}`);
  const fileOf = (map: string, file: string) => textAt(objects.get(configMaps, `${namespace}/${map}`)?.["data"], file);
  const gatewaysOf = (group: string) => selectGateways(ownPods(), groupLabels(name, group));
  const gatewayUrl = (pod: StoredObject | undefined) => urlOf((pod && portAddress(pod, "clients")) ?? "127.0.0.1:0");
  function isServing(group: string): boolean {
    const found = gatewaysOf(group);
    return specOfGroup(swarm.spec, group).gateway.replicas === 0 || (found.length > 0 && found.every(isReady));
  }
  const urlOf = (address: string) =>
    options.secured ? `https://localhost:${address.split(":")[1]}` : `http://${address}`;

  function rpcOf(identity: string): RpcEndpoint | undefined {
    const pod = podNamed(identity);
    const address = pod && portAddress(pod, "rpc");
    if (!pod || address === undefined) return undefined;
    return options.dial ? options.dial(pod) : { url: urlOf(address) };
  }

  function refresh(): void {
    const object = objects.get(validatorSwarms, id);
    // Most changes are those of pods, and checking the spec takes longer than all the rest.
    if (object && object !== lastRead) {
      lastRead = object;
      const { status: rawStatus, ...document } = object;
      const checked = checkValidatorSwarm(document);
      if (checked.kind === "ok") ({ swarm } = checked);
      const read = readStatus(rawStatus);
      if (read.kind !== "damaged") ({ status } = read);
    }
    seats = seatsOf(swarm, status);
    const tracked = state.seats().map(({ seat }) => seat);
    if (!sameSeats(seats, tracked)) state.setSeats(seats);
    for (const pod of ownPods()) trackRestarts(pod);
    syncLinks();
    changes.emit();
  }

  function trackRestarts(pod: StoredObject): void {
    const container = mainContainerStatus(pod);
    const count = numberAt(container, "restartCount") ?? 0;
    const before = restarts.get(pod.metadata.uid);
    restarts.set(pod.metadata.uid, count);
    const running = isRecord(container) && isRecord(container["state"]) && isRecord(container["state"]["running"]);
    if (before !== count)
      state.recordProcessState(pod.metadata.name, { kind: running ? "running" : "backing-off", restarts: count });
    // Restarts that are there at first sight happened under an earlier operator.
    if (before === undefined || count <= before) return;
    crashes.emit({ pod: pod.metadata.name, cause: describeExit(container) });
  }

  /** Keeps one link to each validator that holds a seat, as long as its pod stays the same. */
  function syncLinks(): void {
    const wanted = new Map<string, { readonly seat: string; readonly endpoint: RpcEndpoint }>();
    for (const seat of seats) {
      const pod = podNamed(seat.identity);
      const endpoint = rpcOf(seat.identity);
      if (pod && endpoint) wanted.set(pod.metadata.uid, { seat: seat.name, endpoint });
    }
    for (const [uid, { link, seat }] of [...links]) {
      if (wanted.has(uid)) continue;
      links.delete(uid);
      // A closed link reports nothing, so the seat would stay as it was last seen.
      state.markUnreachable(seat, "it has no running pod");
      const closing = link.close().finally(() => closings.delete(closing));
      closings.add(closing);
    }
    for (const [uid, { seat, endpoint }] of wanted) {
      if (links.has(uid)) continue;
      const link = linkValidator(seat, endpoint, {
        status: (reported) => links.has(uid) && state.recordStatus(seat, reported),
        down: (reason) => links.has(uid) && state.markUnreachable(seat, reason),
      });
      links.set(uid, { link, seat });
    }
  }

  function endpoints(): Endpoints {
    const [found] = groupsOf(swarm.spec).flatMap(gatewaysOf);
    return {
      chainId: status?.chainId ?? "",
      gateway: gatewayUrl(found),
      grpc: found && portAddress(found, "grpc"),
      console: options.console ?? "",
      seats: seats.flatMap(({ name: seat, identity, region }) => {
        const pod = podNamed(identity);
        const [rpc, metrics] = pod ? [portAddress(pod, "rpc"), portAddress(pod, "metrics")] : [];
        if (rpc === undefined || metrics === undefined) return [];
        return [{ seat, identity, region, rpc: urlOf(rpc), metrics: `http://${metrics}` }];
      }),
    };
  }

  return {
    view: {
      state,
      trust: () => ({
        genesis: fileOf(genesisName(name), "genesis.json"),
        anchor: fileOf(anchorName(name), "anchor.json"),
      }),
      gatewayOf: (bic) => gatewayUrl(gatewaysOf(groupsByBank(swarm.spec).get(bic) ?? defaultGroup)[0]),
      get swarm() {
        return swarm;
      },
      get endpoints() {
        return endpoints();
      },
      get seats() {
        return seats;
      },
      get links() {
        return seats.flatMap(({ name: seat }) => [...links.values()].find((each) => each.seat === seat)?.link ?? []);
      },
    },
    status: () => status,
    synced: watched.synced,
    rpcOf,
    pod: podNamed,
    pods: () => ownPods().map(({ metadata }) => metadata.name),
    gatewayReady: () => groupsOf(swarm.spec).every(isServing),
    watch: changes.subscribe,
    onCrash: crashes.subscribe,
    async close() {
      closeController.abort();
      await Promise.all([...[...links.values()].map(({ link }) => link.close()), ...closings, watched.done]);
    },
  };
}

/** The namespace may hold much that is not the swarm's. */
const watchedKinds = (swarm: string) => [
  { kind: validatorSwarms, ids: () => [swarm] },
  ...[pods, configMaps].map((kind) => ({ kind, labelSelector: `${instanceLabel}=${swarm}`, ids: () => [swarm] })),
];

/** Returns the chain's seats, or the wanted ones before genesis, by region in the order of the spec. */
function seatsOf(swarm: ValidatorSwarm, status: ValidatorSwarmStatus | undefined): readonly Seat[] {
  const zones = new Map(swarm.spec.regions.map((region) => [region.name, region.zones]));
  const order = [...zones.keys()];
  return (status?.seats ?? [])
    .filter(({ identity, role }) => identity !== "" && (role !== "none" || status?.chainId === ""))
    .map(({ name, identity, region, power }) => ({ name, identity, region, power, zones: zones.get(region) ?? [] }))
    .toSorted((a, b) => order.indexOf(a.region) - order.indexOf(b.region) || (a.name < b.name ? -1 : 1));
}

const sameSeats = (a: readonly Seat[], b: readonly Seat[]) => JSON.stringify(a) === JSON.stringify(b);

function describeExit(container: unknown): string {
  const last =
    isRecord(container) && isRecord(container["lastState"]) ? container["lastState"]["terminated"] : undefined;
  const signal = numberAt(last, "signal");
  return signal === undefined || signal === 0 ? `exit code ${numberAt(last, "exitCode") ?? "?"}` : `signal ${signal}`;
}

/** Returns a group's pods by name. The default group's first one has the swarm's well-known port. */
function selectGateways(
  all: readonly StoredObject[],
  labels: Readonly<Record<string, string>>,
): readonly StoredObject[] {
  return all
    .filter(({ metadata }) => Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value))
    .sort((a, b) => a.metadata.name.localeCompare(b.metadata.name));
}
