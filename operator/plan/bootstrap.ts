/**
 * Takes a swarm from nothing to a chain: services, one volume and one pod per identity, recorded keys, and a genesis
 * made from them.
 */

import { type Facts, type Identity, keysOf, type Seat } from "./derived-facts.ts";
import { identityName } from "./desired-state.ts";
import type { MemberChange } from "./governance-transaction-types.ts";
import { describeLoss } from "./membership/repair.ts";
import { isRollingBack } from "./rollout-state.ts";
import { act, type Decision, wait } from "./sub-planner-decision-types.ts";

export const servicesOf = (swarm: string) => [
  { service: `${swarm}-peers`, role: "peers" as const },
  { service: swarm, role: "clients" as const },
];

export function planServices({ desired, snapshot }: Facts): readonly Decision[] {
  return servicesOf(desired.name)
    .filter(({ service }) => !snapshot.services.includes(service))
    .map(({ service, role }) =>
      act("Bootstrap", {
        kind: "create-service",
        service,
        role,
        reason: "ServiceMissing",
        message: `Creating Service ${service}, through which ${role === "peers" ? "validators find each other" : "gateways and tools reach a validator"}.`,
      }),
    );
}

/**
 * Creates identities for the seats that want one. A generation is written into the status before anything is created
 * for it, and `volumeSeen` before a pod runs on its volume: so no name ever stands for two keys, whatever crashes in
 * between.
 */
export function planIdentities(facts: Facts): readonly Decision[] {
  return facts.seats.flatMap((seat) => nextGeneration(facts, seat));
}

function nextGeneration({ chain, memory: { rollout } }: Facts, seat: Seat): readonly Decision[] {
  const { id, memory, identities, plan } = seat;
  const latest = identities.at(-1);
  const known = memory?.generation ?? 0;
  const remember = (generation: number, volumeSeen: boolean, message: string): readonly Decision[] => [
    { kind: "remember", topic: "Bootstrap", seat: { seat: id, generation, volumeSeen }, message },
  ];
  if (latest && (known < latest.generation || (known === latest.generation && !memory?.volumeSeen)))
    return remember(latest.generation, true, `${latest.name} exists.`);
  const green = rollout && !isRollingBack(rollout) ? rollout.seats.find((pair) => pair.seat === id)?.green : undefined;
  if (plan && memory && green === known && !memory.volumeSeen)
    return [
      act("BlueGreen", {
        kind: "create-volume",
        identity: identityName(id, green),
        seat: id,
        generation: green,
        place: plan.place,
        reason: "RolloutStarted",
        message: `Creating a volume for a green (new) validator, which will run beside the present one of seat ${id}.`,
      }),
    ];
  if (!seat.needsIdentity || seat.candidate || !plan) return [];
  // An outdated set names former holders, so the seat only seems to have lost its own.
  const seated = identities.find(({ generation }) => generation === memory?.seatedGeneration);
  if (chain?.state === "outdated" && seated && !seated.loss) return [];
  if (!memory) return remember(1, false, `Seat ${id} gets its first validator.`);
  const name = identityName(id, known);
  if (!memory.volumeSeen)
    return [
      act(seat.orphaned ? "Repair" : "Bootstrap", {
        kind: "create-volume",
        identity: name,
        seat: id,
        generation: known,
        place: plan.place,
        reason: seat.orphaned ? "IdentityLost" : "SeatRequested",
        message: seat.orphaned
          ? `${describeLoss(seat)} ${name} will take over the seat.`
          : `Creating volume ${name}, because the spec asks for seat ${id} in ${plan.region}.`,
      }),
    ];
  return remember(known + 1, false, `${name} cannot be used again; seat ${id} gets a new validator.`);
}

/** Records the keys that a validator has created in its volume, as soon as it reports them. */
export function planKeys({ identities, snapshot }: Facts): readonly Decision[] {
  const usedKeys = new Set(snapshot.volumes.map(({ keys }) => keys?.blsKey));
  return identities.flatMap(({ name, volume, report, loss }) => {
    const keys = keysOf(report);
    if (!keys || !volume || volume.keys || loss || usedKeys.has(keys.blsKey)) return [];
    usedKeys.add(keys.blsKey);
    return [
      act("Bootstrap", {
        kind: "record-keys",
        identity: name,
        uid: volume.uid,
        keys,
        reason: "KeysReported",
        message: `${name} has created its signing keys. The operator records the public ones on its volume claim.`,
      }),
    ];
  });
}

/** The seats for the site's card; undefined until all have keys, and once the site is on a chain. */
export function seatsOfCard({ layout, seats, chain, standing }: Facts): readonly MemberChange[] | undefined {
  if (layout.kind === "refused" || (chain && standing !== "candidate")) return undefined;
  const members = layout.seats.flatMap(({ id, power, region, zones }): MemberChange[] => {
    const keys = seats.find((seat) => seat.id === id)?.candidate?.keys;
    if (!keys) return [];
    const { blsKey, peerKey, proofOfPossession, peerProof } = keys;
    return [{ id, power, region, zones, keys: { blsKey, peerKey }, proofOfPossession, peerProof }];
  });
  return members.length === layout.seats.length ? members : undefined;
}

export function planGenesis(facts: Facts): readonly Decision[] {
  const { layout, seats, snapshot, desired } = facts;
  if (snapshot.genesis) return provideGenesis(facts);
  if (layout.kind === "refused") return [];
  const members = seatsOfCard(facts);
  if (!members) {
    const missing = seats.filter(({ plan, candidate }) => plan && !candidate?.keys);
    const names = missing.map(({ id, candidate }) => candidate?.name ?? id).join(", ");
    const message = `The chain starts once ${names} report their public keys. If that lasts, see their pods' events and logs.`;
    return [wait("Bootstrap", "KeysMissing", message)];
  }
  const hidden = members.filter(({ id }) => snapshot.connectivity?.endpoints.every(({ seat }) => seat !== id));
  if (hidden.length > 0) {
    const message = `Other sites need addresses for ${hidden.map(({ id }) => id).join(", ")}. Wait for the load balancers of these Services, or set exposure.announce.`;
    return [wait("Bootstrap", "AddressesMissing", message)];
  }
  if (desired.joins && !snapshot.isJoinRequested) {
    const message = `The seats have their keys, and wait for \`swarm site join ${desired.name} FILE\`.`;
    return [wait("Bootstrap", "AwaitingGenesis", message)];
  }
  const message = "Every validator has made its keys, so the chain starts. Its genesis document is final from now on.";
  return [act("Bootstrap", { kind: "write-genesis", members, reason: "ChainFounded", message })];
}

function provideGenesis({ identities }: Facts): readonly Decision[] {
  return identities.filter(waitsForGenesis).map(({ name, pod }) =>
    act("Bootstrap", {
      kind: "provide-genesis",
      identity: name,
      podUid: pod?.uid ?? "",
      reason: "GenesisRequested",
      message: `Sending ${name} the genesis document, from which the chain starts.`,
    }),
  );
}

const waitsForGenesis = ({ report, keys, pod }: Identity) =>
  report?.role === "waiting" && keys !== undefined && pod !== undefined && !pod.deleting;
