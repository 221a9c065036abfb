/** The steps of founding and joining that need a site's API server. */

import { setTimeout as delay } from "node:timers/promises";
import { replayedBuckets } from "../../operator/api/spec/archive.ts";
import { checkValidatorSwarm } from "../../operator/api/validator-swarm.ts";
import { configMaps, validatorSwarms } from "../../operator/kube/kinds.ts";
import { arrayAt, pathOf, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { anchorName, genesisName } from "../../operator/objects/names.ts";
import { readAnchor } from "../../operator/objects/state-config-maps.ts";
import { checkJoin, type JoinRequest, type OfferedChain, openChain } from "../../operator/sites/join.ts";
import { cardRecord, directoryRecord, joinRecord } from "../../operator/sites/records.ts";
import { fieldManager } from "../client/apply-manifest.ts";
import { type Failed, failed, failureOf } from "../cluster/api-error-messages.ts";
import { getObject, sendRequest } from "../cluster/api-reads.ts";
import type { ApiAccess } from "../cluster/select-api-server.ts";
import { exitCodes } from "../output/exit-codes.ts";

const pollMs = 250;

const getSwarm = (at: ApiAccess, name: string) => getObject(at, validatorSwarms, name, `swarm ${name}`);
const getMap = (at: ApiAccess, name: string) => getObject(at, configMaps, name, `ConfigMap ${name}`);
const chainIdOf = (swarm: StoredObject) => textAt(swarm["status"], "chainId");
const specHas = (swarm: StoredObject, field: string) => Object(swarm["spec"])[field] !== undefined;

function readyMessageOf(swarm: StoredObject): string {
  const ready = arrayAt(swarm["status"], "conditions").find((each) => textAt(each, "type") === "Ready");
  return textAt(ready, "message");
}

/** Calls `check` until it returns a result. `onWait` gets what `describe` says of the swarm when that changes. */
async function poll<Result>(
  at: ApiAccess,
  name: string,
  timeoutMs: number,
  onWait: (message: string) => void,
  check: (swarm: StoredObject) => Promise<Result | undefined>,
  describe = readyMessageOf,
): Promise<Result | Failed> {
  const deadline = performance.now() + timeoutMs;
  for (let last = ""; ; await delay(pollMs)) {
    const got = await getSwarm(at, name);
    if (got.kind === "failed") return got;
    const result = await check(got.object);
    if (result) return result;
    const message = describe(got.object) || "The operator has not seen the swarm yet.";
    if (performance.now() >= deadline) return failed(exitCodes.timeout, `${name} is still waiting: ${message}`);
    if (message !== last) onWait(`${name}: ${message}`);
    last = message;
  }
}

/** Waits for the unsigned card of the swarm's present spec. */
export const awaitCard = (at: ApiAccess, name: string, timeoutMs: number, onWait = (_: string) => {}) =>
  poll(at, name, timeoutMs, onWait, async (swarm) => {
    if (!specHas(swarm, "site") && !specHas(swarm, "restoreFrom"))
      return failed(exitCodes.refused, `${name} has no spec.site, so it starts a chain of its own.`);
    const sites = arrayAt(swarm["status"], "sites");
    // The status lists no sites while the swarm is its chain's only one.
    const isAlone = sites.length === 0 && textAt(swarm["status"], "chainId") !== "";
    if (isAlone || sites.some((site) => textAt(site, "name") === name))
      return failed(exitCodes.refused, `${name} has joined its chain already, and needs no card.`);
    const got = await getMap(at, cardRecord.name(swarm));
    if (got.kind === "failed") return got.code === exitCodes.notFound ? undefined : got;
    const { generation, card, problem } = cardRecord.parse(got.object) ?? {};
    if (generation !== swarm.metadata.generation) return undefined;
    return problem
      ? failed(exitCodes.refused, `${name} has no card: ${problem}`)
      : card && ({ kind: "card", card } as const);
  });

/** Waits until the operator has replayed the archive for the swarm's present spec, and returns `status.restorePoint`. */
export function awaitRestorePoint(at: ApiAccess, name: string, timeoutMs: number, onWait = (_: string) => {}) {
  const pointOf = (swarm: StoredObject) => Object(Object(swarm["status"]).restorePoint);
  async function check(swarm: StoredObject) {
    const fields = pointOf(swarm);
    if (chainIdOf(swarm) !== "") return failed(exitCodes.refused, `${name} has joined its chain already.`);
    const isDone = fields.observedGeneration === swarm.metadata.generation && fields.height !== undefined;
    return isDone ? ({ kind: "read", fields, isVerified: true } as const) : undefined;
  }
  return poll(at, name, timeoutMs, onWait, check, (swarm) => textAt(pointOf(swarm), "message"));
}

/** Refuses a restore that would undo blocks of the swarm's archive, unless its spec asks for that height. */
async function checkRestoredHeight(at: ApiAccess, swarm: StoredObject, height: number, timeoutMs: number) {
  const { name } = swarm.metadata;
  const { status: _, ...document } = swarm;
  const spec = checkValidatorSwarm(document, true).swarm?.spec;
  if (!spec || replayedBuckets(spec).length === 0 || spec.restoreFrom?.height === height) return undefined;
  const point = await awaitRestorePoint(at, name, timeoutMs);
  if (point.kind === "failed") return point;
  if (point.fields.height === height) return undefined;
  const choice = `Make the genesis from status.restorePoint, or set spec.restoreFrom.height to ${height} if you mean that height.`;
  return failed(
    exitCodes.refused,
    `The genesis restores height ${height}, but the archive of ${name} leads to ${point.fields.height}. ${choice}`,
  );
}

/** Checks a request as the operator will. A swarm that has this chain takes newer invitations and signatures. */
export async function previewJoin(
  at: ApiAccess,
  name: string,
  request: JoinRequest,
  timeoutMs: number,
): Promise<OfferedChain | Failed> {
  const got = await getSwarm(at, name);
  if (got.kind === "failed") return got;
  const joined = chainIdOf(got.object);
  const own = joined === "" ? await awaitCard(at, name, timeoutMs) : undefined;
  if (own?.kind === "failed") return own;
  const now = Date.now();
  const chain = own ? checkJoin(request, own.card, specHas(got.object, "restoreFrom"), now) : openChain(request, now);
  if (chain.kind === "invalid") return failed(exitCodes.refused, chain.reason);
  const restored = own && chain.genesis.restored;
  const refusal = restored && (await checkRestoredHeight(at, got.object, restored.height, timeoutMs));
  if (refusal) return refusal;
  if (own || joined === chain.directory.chainId) return chain;
  return failed(exitCodes.refused, `${name} belongs to another chain, ${joined}.`);
}

/** Hands the request to the operator, and waits until it has accepted the genesis. Repeating it is safe. */
export async function joinChain(
  at: ApiAccess,
  name: string,
  request: JoinRequest,
  timeoutMs = 60_000,
  onWait = (_: string) => {},
) {
  const chain = await previewJoin(at, name, request, timeoutMs);
  if (chain.kind === "failed") return chain;
  const got = await getSwarm(at, name);
  if (got.kind === "failed") return got;
  const record = joinRecord.build(got.object, request);
  const sent = await sendRequest(at, {
    method: "PATCH",
    path: pathOf(configMaps, at.namespace, record.metadata.name),
    query: { fieldManager, force: true },
    body: { type: "application/apply-patch+yaml", value: record },
  });
  if (sent.kind === "failed") return failureOf(at, sent.failure, `ConfigMap ${record.metadata.name}`);
  const { chainId } = chain.directory;
  return poll(at, name, timeoutMs, onWait, async (swarm) =>
    chainIdOf(swarm) === chainId ? ({ kind: "joined", chainId } as const) : undefined,
  );
}

/** Reads the text of the swarm's genesis document. */
export async function fetchGenesis(at: ApiAccess, name: string) {
  const got = await getMap(at, genesisName(name));
  return got.kind === "failed" ? got : ({ kind: "genesis", text: textAt(got.object["data"], "genesis.json") } as const);
}

/** Collects the genesis, the newest trust anchor and the sites from a member's records. */
export const createInvitation = (at: ApiAccess, name: string, timeoutMs = 15_000) =>
  poll(
    at,
    name,
    timeoutMs,
    () => {},
    async (swarm) => {
      if (!specHas(swarm, "site"))
        return failed(
          exitCodes.refused,
          `Other sites cannot reach ${name}. Set spec.site first (docs/operations/sites.md).`,
        );
      const genesis = await fetchGenesis(at, name);
      if (genesis.kind === "failed") return genesis;
      const anchor = await getMap(at, anchorName(name));
      const sites = await getMap(at, directoryRecord.name(swarm));
      if (anchor.kind === "failed" || sites.kind === "failed") return undefined;
      const directory = directoryRecord.parse(sites.object);
      if (!directory?.sites.some(({ profile }) => profile.endpoints.length > 0)) return undefined;
      const request: JoinRequest = {
        genesis: genesis.text,
        invitation: { anchor: readAnchor(anchor.object), directory },
      };
      // The two records are written one after the other, so they may be of different epochs for a moment.
      const chain = openChain(request, Date.now());
      return chain.kind === "ok" ? ({ kind: "invitation", request, chain } as const) : undefined;
    },
  );
