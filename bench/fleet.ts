/** Starts this project for the benchmark: a new chain of four validator processes. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { type Fleet, startFleet } from "../devnet/fleet.ts";
import type { ValidatorSwarm } from "../operator/api/validator-swarm.ts";
import { delegateKey } from "../operator/objects/names.ts";
import { currencyOf } from "../protocol/ledger/currencies.ts";
import { letters } from "./figures/figure.ts";
import type { LoadTarget } from "./load/protocol.ts";
import { benchmarkSwarm } from "./manifest.ts";
import { here } from "./peers/build/checkout.ts";
import { verifyRow } from "./proofs.ts";
import type { Chain, StartOptions, System } from "./system.ts";
import { startWithGateway } from "./with-gateway.ts";

export interface BenchFleet extends Chain {
  readonly fleet: Fleet;
  /** Data directories by position of the seat. */
  readonly volumes: readonly string[];
}

export const ours: System = {
  name: "validator-swarm",
  description: "four validator processes, every region required, durable votes",
  figures: letters,
  start: (options) => (options.withGateway ? startWithGateway(here, options) : startBenchFleet(options)),
};

export interface BenchFleetOptions extends StartOptions {
  /** Without it: four seats, a thousand accounts, no gateway. */
  readonly swarm?: ValidatorSwarm;
  /** Connects members through this machine's links. */
  readonly linked?: boolean;
  /** Program to run instead of the validator's. */
  readonly program?: string;
}

/** The shipped validator, as some measurements need it. */
export const measuredValidator = join(import.meta.dirname, "validator.ts");

/** Later builds call this function to measure this build; `peers/build/host.ts` says what must not change. */
export async function startBenchFleet(options: BenchFleetOptions): Promise<BenchFleet> {
  const { directory, portBase, signal, profile, linked = false, program } = options;
  const shipped = options.swarm ?? benchmarkSwarm("bench");
  const swarm = profile === undefined ? shipped : profiled(shipped, profile);
  const own = mkdtempSync(join(directory, "chain-"));
  const validator = program ?? (profile === undefined ? undefined : measuredValidator);
  const programs = validator === undefined ? {} : { validator };
  const started = await startFleet(swarm, { portBase, directory: own, direct: !linked, programs, signal });
  if (started.kind === "failed") throw new Error(`${started.reason} Logs: ${started.logs}`);
  const { fleet } = started;
  const { seats, layout, links } = fleet.view;
  let release = () => {};
  return {
    fleet,
    target: await targetOf(fleet),
    pids: () => seats.map(({ identity }) => fleet.pidOf(identity)),
    volumes: seats.map(({ identity }) => join(layout.volumes, identity)),
    async killLeader() {
      const status = await links[0]?.admin.getStatus({});
      const leader = seats.find(({ name }) => name === status?.leader);
      if (leader === undefined) throw new Error("nobody leads");
      release = fleet.hold([leader.identity]);
      return leader.name;
    },
    verifyRow: (row) => verifyRow(fleet, row),
    async close() {
      release();
      await fleet.close();
      rmSync(own, { recursive: true, force: true });
    },
  };
}

function profiled(swarm: ValidatorSwarm, directory: string): ValidatorSwarm {
  const { podTemplate } = swarm.spec;
  mkdirSync(directory, { recursive: true });
  const place = { name: "PROFILE_DIRECTORY", value: resolve(directory) };
  return { ...swarm, spec: { ...swarm.spec, podTemplate: { ...podTemplate, env: [...podTemplate.env, place] } } };
}

async function targetOf(fleet: Fleet): Promise<LoadTarget> {
  const { links, endpoints } = fleet.view;
  const [first] = links;
  if (first === undefined) throw new Error("a fleet without validators");
  const [directory, seeds] = await Promise.all([first.settlement.getDirectory({}), fleet.seeds()]);
  return {
    system: "validator-swarm",
    urls: endpoints.seats.map(({ rpc }) => rpc),
    chainId: Buffer.from(directory.chainId).toString("hex"),
    expiry: Date.now() + Number(directory.expiryWindow) / 2,
    settledBy: Number(directory.faultPower) + 1,
    institutions: directory.institutions.map(({ index, bic }) => ({
      index,
      seed: seeds.get(bic) ?? "",
    })),
    delegate: seeds.get(delegateKey),
    accounts: directory.accounts.map(({ index, institution, currency }) => ({
      index,
      institution,
      code: isoNumeric(currency),
    })),
  };
}

function isoNumeric(currency: string): number {
  const found = currencyOf(currency);
  if (found === undefined) throw new Error(`${currency} is no ISO 4217 currency`);
  return found.numeric;
}
