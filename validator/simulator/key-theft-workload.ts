/**
 * Simulates a thief with the keys of a bank, one site's owner and another's operator, and the governance set that revokes them
 * during the faults. The thief keeps trying afterwards. `checkers/revoked-keys.ts` judges the result.
 */
import type { GovernanceTransaction } from "../../protocol/consensus/types.ts";
import type { ActionDocument } from "../../protocol/ledger/governance/transaction.ts";
import { asInstitution, asOperator, delegationToThief, keyNamed, newOperator } from "../driver/testing/named-keys.ts";
import { defaultLifetimeMs, signerNamed } from "../driver/testing/payment-messages.ts";
import type { HostileWorld } from "./world.ts";

const [bank, bic] = [4, "QSWEDEFFXXX"];
/** Attempts to get the revocations executed in a healed world, and the virtual time between them, ms. */
const [maxAttempts, attemptMs] = [200, 300];

export interface KeyTheft {
  /** Lets the thief act, and from a random round on governance too. */
  round(): Promise<void>;
  /** Completes the revocations in a healed world, and gives the thief a last try. */
  finish(): Promise<void>;
}

export function createKeyTheft(world: HostileWorld): KeyTheft {
  const { swarm, correct, isUp, recorder, scenario } = world;
  const { random } = swarm.world;
  const revocations = [
    swarm.governance(0, { kind: "rotate-institution", bic, key: keyNamed("next"), overlapSeconds: 0 }),
    swarm.governance(1, { kind: "change-site", site: "site-0", owner: keyNamed("next") }),
    swarm.governance(2, { kind: "change-site", site: "site-1", operator: null }),
  ];
  const noticedAt = scenario.rounds * random();
  const delegate = signerNamed("thief");
  let round = 0;

  const drawNode = () =>
    draw(
      correct.filter((node) => isUp(node) && node !== world.newcomer),
      random,
    );
  const submit = async (node: number, { bytes }: GovernanceTransaction) =>
    (await swarm.nodes[node]?.driver?.services.submitGovernance(bytes))?.kind;
  const revoke = (node: number) => Promise.all(revocations.map((each) => submit(node, each)));

  async function steal(node: number, share: number): Promise<void> {
    round += 1;
    for (const request of requestsOfThief(world, node)) if (random() < share) await submit(node, request());
    if (random() < share) world.submit(node, { id: `stolen ${round}`, institution: bank, life: defaultLifetimeMs });
    if (random() < share) world.submitBundle(node, [{ id: `delegated ${round}`, institution: bank, delegate }]);
  }

  return {
    async round() {
      const node = drawNode();
      if (node === undefined) return;
      await steal(node, 0.3);
      if (round > noticedAt) await revoke(node);
    },
    async finish() {
      recorder.record({ kind: "revocation", of: "institution", nonce: 0, account: bank });
      recorder.record({ kind: "revocation", of: "owner", nonce: 1 });
      recorder.record({ kind: "revocation", of: "operator", nonce: 2 });
      for (let i = 0; i < maxAttempts && !world.violation(); i++) {
        const node = drawNode();
        // A transaction is refused once it was executed.
        if (node !== undefined && (await revoke(node)).every((kind) => kind === "refused")) return steal(node, 1);
        await world.until(() => false, attemptMs);
      }
    },
  };
}

const draw = <T>(from: readonly T[], random: () => number) => from[Math.floor(random() * from.length)];

/** Returns builders of requests that would outlast a revocation, forestall it, or end the chain. */
function requestsOfThief({ swarm }: HostileWorld, node: number): readonly (() => GovernanceTransaction)[] {
  const { chainId } = swarm.chain;
  const { random } = swarm.world;
  const { epoch } = swarm.status(node);
  const wall = swarm.nodes[node]?.clock.now().wall ?? 0;
  const currentKey = keyNamed(`institution ${bank}`);
  const ofBank = (): ActionDocument =>
    random() < 0.7
      ? delegationToThief(bic, wall - 2_000)
      : { kind: "rotate-institution", bic, currentKey, key: keyNamed("next"), overlapSeconds: 86_400 };
  const ofOperator = (): ActionDocument =>
    random() < 0.3
      ? { kind: "set-seats", site: "site-1", remove: [swarm.chain.genesis.members[1]?.id ?? ""] }
      : { kind: "set-site-profile", site: "site-1", profile: { protocolVersion: 2 + epoch } };
  return [
    () => asInstitution(chainId, bank, ofBank()),
    () => newOperator(chainId, 0, epoch + Math.floor(2 * random())),
    () => asOperator(chainId, 1, ofOperator(), epoch),
  ];
}
