/**
 * Performs the planner's actions on the model with the API's preconditions, and detects acts that must never happen.
 */
import type { Action } from "../actions.ts";
import type { MemberChange, TransactionBody } from "../governance-transaction-types.ts";
import type { Budget, SetMember, ValidatorSet } from "../observed-state-types.ts";
import { budgetVersion } from "./disruption-budgets.ts";
import { editRegionOf, keysFor, type ModelChain, type ModelSpec, now, type World } from "./world.ts";
import { podVersion, versionOf } from "./world-to-snapshot.ts";

/** `changed` says whether the world changed; `breach` names a rule that the act itself broke. */
export interface Performed {
  readonly changed: boolean;
  readonly breach: string | undefined;
}
const applied: Performed = { changed: true, breach: undefined };
const refused: Performed = { changed: false, breach: undefined };

/** Changes `world` in place. */
export function perform(world: World, action: Action, spec?: ModelSpec): Performed {
  switch (action.kind) {
    case "add-finalizer":
      return setFinalizer(world, true);
    case "remove-finalizer":
      world.gone = true;
      return setFinalizer(world, false);
    case "create-service":
      if (world.services.includes(action.service)) return refused;
      world.services = [...world.services, action.service].sort();
      return applied;
    case "delete-service":
      world.services = world.services.filter((service) => service !== action.service);
      return applied;
    case "delete-genesis":
      world.chain = undefined;
      return applied;
    case "write-genesis":
      if (world.chain || !spec) return refused;
      world.chain = foundChain(spec, action.members);
      return applied;
    case "acquire-lock":
      if (world.lock || versionOf(world.lock) !== action.version) return refused;
      world.lock = { ...action.claim, acquiredAt: now, submittedAt: undefined };
      return applied;
    case "release-lock":
      if (!world.lock || versionOf(world.lock) !== action.version) return refused;
      world.lock = undefined;
      return applied;
    case "request-checkpoint":
      if (world.checkpoint?.name === action.checkpoint) return refused;
      world.checkpoint = { name: action.checkpoint, state: "pending", message: "" };
      return applied;
    case "submit-governance":
      return submit(world, action);
    case "ensure-budget":
    case "delete-budget": {
      const { budget, version } = action;
      const known = world.budgets.find((each) => each.budget === budget);
      if (budgetVersion(world, known) !== version) return refused;
      const limitsOf = ({ held, learners, minAvailable }: Budget) => ({
        held,
        ...(learners && { learners }),
        minAvailable,
      });
      const next = action.kind === "ensure-budget" ? [{ budget, ...limitsOf(action) }] : [];
      const others = world.budgets.filter((each) => each !== known);
      world.budgets = [...others, ...next].toSorted((a, b) => (a.budget < b.budget ? -1 : 1));
      return applied;
    }
    default:
      return performOnIdentity(world, action, spec?.storage?.storageClass);
  }
}

function foundChain(spec: ModelSpec, own: readonly MemberChange[]): ModelChain {
  const { name, regions, members: others = [], parameters, requiredRegions } = spec;
  const siteOf = (site: string, granted: ModelSpec["regions"]) => ({
    name: site,
    owner: "owner",
    regions: granted.map((region) => ({ ...region, zones: [...region.zones] })),
    institutions: [],
    profile: { endpoints: [], authorities: [], subjects: [], protocolVersion: 2 },
  });
  const sites = others.map(({ id, region, power, zones }) => siteOf(id, [{ name: region, weight: power, zones }]));
  const set: ValidatorSet = {
    epoch: 0,
    members: [
      ...own.map(({ keys, proofOfPossession: _, peerProof: __, ...member }) => ({
        ...member,
        ...keys,
        managed: true,
        site: name,
      })),
      ...others.map((member) => ({ ...member, managed: false, site: member.id })),
    ],
    learners: [],
    ...(sites.length > 0 && { sites: [siteOf(name, regions), ...sites] }),
    parameters,
    requiredRegions,
    ...(spec.roles && { roles: spec.roles }),
    degradedRegions: [],
    protocol: { version: spec.protocolVersion },
  };
  return { genesis: set, current: set, pending: undefined, mempool: [], refused: [], formerKeys: [], predecessors: [] };
}

function setFinalizer(world: World, value: boolean): Performed {
  if (world.finalizer === value) return refused;
  world.finalizer = value;
  return applied;
}

function submit(world: World, action: Extract<Action, { kind: "submit-governance" }>): Performed {
  const { chain, lock } = world;
  if (!chain || !lock || versionOf(lock) !== action.version) return refused;
  world.lock = { ...lock, submittedAt: now };
  if (chain.mempool.every(({ id }) => id !== action.transaction.id)) chain.mempool.push(action.transaction);
  return applied;
}

type OnIdentity = Extract<Action, { readonly identity: string }>;

function performOnIdentity(world: World, action: OnIdentity, storageClass: string | undefined): Performed {
  const region = editRegionOf(world, action.identity);
  const pod = region.pods.find(({ name }) => name === action.identity);
  const volume = region.volumes.find(({ name }) => name === action.identity);
  const process = region.processes.find(({ podUid }) => podUid === pod?.uid);
  switch (action.kind) {
    case "create-volume": {
      if (volume) return refused;
      const { identity, seat, generation } = action;
      const uid = `${identity} v${region.keyed.length % 3}`;
      const fresh = {
        recorded: false,
        key: "",
        genesis: false,
        synced: false,
        verdict: "good" as const,
        deleting: false,
        pods: 0,
      };
      region.volumes.push({ name: identity, seat, generation, uid, ...fresh, ...(storageClass && { storageClass }) });
      region.volumes.sort((a, b) => (a.name < b.name ? -1 : 1));
      return applied;
    }
    case "delete-volume": {
      if (volume?.uid !== action.uid || volume.deleting) return refused;
      const breach = mayVote(world, volume.key)
        ? `deleted the volume of ${action.identity}, which a set names`
        : undefined;
      volume.deleting = true;
      return { changed: true, breach };
    }
    case "record-keys":
      if (volume?.uid !== action.uid || volume.recorded || action.keys.blsKey !== keysFor(volume.key).blsKey)
        return refused;
      volume.recorded = true;
      return applied;
    case "create-pod": {
      if (pod || volume?.uid !== action.volumeUid || volume.deleting) return refused;
      const { identity, seat, generation, revision, restart } = action;
      const uid = `${identity} p${volume.pods}`;
      volume.pods = (volume.pods + 1) % 4;
      const fresh = {
        node: "",
        state: "unscheduled" as const,
        started: false,
        healthy: true,
        crashed: false,
        wedged: false,
        deleting: false,
      };
      region.pods.push({ name: identity, seat, generation, uid, revision, ...(restart ? { restart } : {}), ...fresh });
      region.pods.sort((a, b) => (a.name < b.name ? -1 : 1));
      return applied;
    }
    case "delete-pod":
      if (pod?.uid !== action.uid || pod.deleting) return refused;
      if (action.version !== undefined && action.version !== podVersion(pod)) return refused;
      pod.deleting = true;
      return applied;
    case "release-pod": {
      if (pod?.uid !== action.uid) return refused;
      region.pods = region.pods.filter((each) => each !== pod);
      const isUnsafe = process && mayVoteTwice(world, process.key);
      return { changed: true, breach: isUnsafe ? `released the pod of ${action.identity} while it runs` : undefined };
    }
    case "provide-genesis":
      if (!volume || pod?.uid !== action.podUid || !process || !pod.healthy || volume.genesis) return refused;
      volume.genesis = true;
      // A member of the first set has nothing to catch up with.
      volume.synced =
        world.chain?.current.epoch === 0 && world.chain.current.members.some(({ blsKey }) => blsKey === volume.key);
      return applied;
  }
}

/** Whether a set names the key, or a transaction that can still be executed does. */
function mayVote({ chain, deleting }: World, key: string): boolean {
  if (!chain || deleting) return false;
  const sets = [chain.current, chain.pending].flatMap((each) => each?.members ?? []);
  const live = chain.mempool.filter(({ epoch }) => epoch === chain.current.epoch && !chain.pending);
  return (
    sets.some(({ blsKey }) => blsKey === key) ||
    live.some((transaction) => JSON.stringify(transaction).includes(`"${key}"`))
  );
}

/** A namespace that is being deleted admits no second pod. */
const mayVoteTwice = (world: World, key: string) => mayVote(world, key) && !world.terminating;

/** Whether the ledger refuses the set: it brings back a key that may not return, or a required region lacks power. */
export function isForbidden({ mempool, formerKeys, predecessors }: ModelChain, next: ValidatorSet): boolean {
  const kind = mempool[0]?.body.kind;
  if (kind !== "rotate-seat" && kind !== "set-members") return false;
  const barred = formerKeys.filter((key) => kind === "set-members" || !predecessors.includes(key));
  const held = (region: string) =>
    next.members.reduce((sum, each) => sum + (each.region === region ? each.power : 0), 0);
  return (
    next.members.some(({ blsKey }) => barred.includes(blsKey)) ||
    Object.entries(next.requiredRegions).some(([region, minPower]) => held(region) < minPower)
  );
}

/** The keys that the chain remembers once the oldest transaction has made the set. */
export function keysAfter(chain: ModelChain, next: ValidatorSet): Pick<ModelChain, "formerKeys" | "predecessors"> {
  const body = chain.mempool[0]?.body;
  const keys = [...chain.formerKeys, ...chain.current.members.map(({ blsKey }) => blsKey)];
  const predecessors =
    body?.kind === "rotate-seat"
      ? [...chain.predecessors.filter((key) => !key.includes(`${body.seat}-g`)), body.currentKey].sort()
      : chain.predecessors;
  return { formerKeys: keys.filter((key) => next.members.every(({ blsKey }) => blsKey !== key)).sort(), predecessors };
}

/** The set that the oldest transaction makes; undefined when the transaction is not of this epoch. */
export function execute(chain: ModelChain): ValidatorSet | undefined {
  const [transaction] = chain.mempool;
  return transaction?.epoch === chain.current.epoch ? setAfter(chain.current, transaction.body) : undefined;
}

export function setAfter(current: ValidatorSet, body: TransactionBody): ValidatorSet {
  const next = { ...current, epoch: current.epoch + 1 };
  switch (body.kind) {
    case "set-members": {
      const members = body.members.map(
        ({ id, power, region, zones, keys }): SetMember => ({
          id,
          power,
          region,
          zones,
          ...keys,
          managed: current.members.find((member) => member.id === id)?.managed ?? true,
          site: current.members.find((member) => member.id === id)?.site ?? id.split("-")[0],
          ...(current.members.some(({ blsKey, offender }) => offender && blsKey === keys.blsKey) && { offender: true }),
        }),
      );
      const roles = body.roles !== undefined && { roles: body.roles ?? undefined };
      return withoutSeatedLearners({ ...next, ...roles, members, requiredRegions: body.requiredRegions });
    }
    case "rotate-seat": {
      const former = current.members.find(({ id }) => id === body.seat);
      const kept = body.keepAs !== undefined && former ? [{ id: body.keepAs, peerKey: former.peerKey }] : [];
      return withoutSeatedLearners({
        ...next,
        learners: [...current.learners, ...kept],
        members: current.members.map((member) =>
          member.id === body.seat ? { ...member, blsKey: body.keys.blsKey, peerKey: body.keys.peerKey } : member,
        ),
      });
    }
    case "change-learners": {
      const stay = current.learners.filter(({ id }) => !body.dismiss.includes(id));
      const come = body.admit.map(({ learner, peerKey }) => ({ id: learner, peerKey }));
      return { ...next, learners: [...stay, ...come] };
    }
    case "set-site-profile":
      return { ...next, sites: current.sites?.map((site, i) => (i === 0 ? { ...site, profile: body.profile } : site)) };
    case "set-parameters":
      return { ...next, parameters: { ...current.parameters, ...body.parameters } };
    case "activate-protocol":
      return { ...next, protocol: { version: body.version } };
  }
}

/** Removes members from the list of learners. */
function withoutSeatedLearners(set: ValidatorSet): ValidatorSet {
  return {
    ...set,
    learners: set.learners.filter(({ peerKey }) => set.members.every((member) => member.peerKey !== peerKey)),
  };
}
