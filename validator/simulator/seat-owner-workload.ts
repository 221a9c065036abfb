/**
 * Simulates the sites' owners. They name operators, for the current epoch or another, repeat earlier transactions, and
 * give a faulty member's seat new keys while evidence against the old ones is on its way. None of it may stop a correct
 * member.
 */
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import type { ActionDocument } from "../../protocol/ledger/governance/transaction.ts";
import type { ValidatorServices } from "../driver/service-interfaces.ts";
import { evidenceAgainst, seatRotation } from "../driver/testing/governance-transactions.ts";
import { asOwner } from "../driver/testing/named-keys.ts";
import type { HostileWorld } from "./world.ts";

/** Returns a function that submits one owner's transaction at a running member. */
export function createOwnerWorkload(world: HostileWorld): () => Promise<void> {
  const { swarm, scenario, correct, isUp, log } = world;
  const { random } = swarm.world;
  const { chainId, members } = swarm.genesisConfig;
  const signed: Uint8Array[] = [];
  const [faulty] = [...scenario.faulty.keys()];
  let rotated = faulty === undefined;

  const sign = (site: number, action: ActionDocument, epoch: number) => {
    const { bytes } = asOwner(chainId, site, action, epoch);
    signed.push(bytes);
    return bytes;
  };

  async function rotate(services: ValidatorServices, seat: number): Promise<void> {
    rotated = true;
    const at = services.status().epoch;
    log(`the owner of ${seat} gives it new keys`);
    const [bls, peer] = [blsSigner(new Uint8Array(32).fill(0xe1)), ed25519Signer(new Uint8Array(32).fill(0xe2))];
    const rotation = sign(seat, seatRotation(swarm, seat, { bls, peer }), at);
    await services.submitGovernance(rotation);
    await services.submitGovernance(evidenceAgainst(swarm, seat, at).bytes);
  }

  return async () => {
    // A faulty member could keep the evidence to itself.
    const running = correct.filter(isUp);
    const node = running[Math.floor(random() * running.length)] ?? -1;
    const services = swarm.nodes[node]?.driver?.services;
    if (!services) return;
    const { epoch } = services.status();
    const draw = random();
    const old = signed[Math.floor(random() * signed.length)];
    const site = Math.floor(random() * members.length);
    const operator = Math.floor(1e9 * random())
      .toString(16)
      .padStart(64, "0");
    if (draw < 0.2 && !rotated) return rotate(services, faulty ?? 0);
    const naming = { kind: "set-site-operator", site: `site-${site}`, operator } as const;
    await services.submitGovernance(draw < 0.5 && old ? old : sign(site, naming, epoch + (draw < 0.7 ? 1 : 0)));
  };
}
