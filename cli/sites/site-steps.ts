/** The steps of founding and joining that need a site's API server. */
import { setTimeout as delay } from "node:timers/promises";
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

/** Calls `check` until it returns a result. `onWait` gets the message of the swarm's condition Ready when it changes. */
async function poll<Result>(
  at: ApiAccess,
  name: string,
  timeoutMs: number,
  onWait: (message: string) => void,
  check: (swarm: StoredObject) => Promise<Result | undefined>,
): Promise<Result | Failed> {
  const deadline = performance.now() + timeoutMs;
  for (let last = ""; ; await delay(pollMs)) {
    const got = await getSwarm(at, name);
    if (got.kind === "failed") return got;
    const result = await check(got.object);
    if (result) return result;
    const ready = arrayAt(got.object["status"], "conditions").find((each) => textAt(each, "type") === "Ready");
    const message = textAt(ready, "message") || "The operator has not seen the swarm yet.";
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
