/** The commands of the netting group "retail", whose members are the three banks. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { hpkePublicKey } from "../../lib/keys/hpke.ts";
import { base64, keyNamed } from "../../protocol/ledger/testing/netting.ts";
import { decodeGroups } from "../../protocol/netting/group.ts";
import { eventually } from "../wait.ts";
import { commandLine } from "./command-line.ts";
import { createAgent } from "./extensions.ts";
import { govern } from "./governance.ts";
import { reservePorts } from "./ports.ts";
import type { Swarm } from "./swarm.ts";
import { banks } from "./three-banks.ts";

export const agentPort = (await reservePorts()).base;

/** Saves the key files that commands need. `tls`: the certificate with which they call the validators. */
export async function groupOf(swarm: Swarm, tls = swarm.tlsFiles) {
  const { save, run } = commandLine(swarm.cluster);
  const { settlement } = swarm.validator(0);
  const seeds = await swarm.seeds();
  for (const bic of banks) save(`${bic}.key`, seeds.get(bic)!);
  save("trail.key", hash("sha256", "auditor"));
  save("trail.pub", base64(await hpkePublicKey(hash("sha256", "auditor", "buffer"))));
  const urls = swarm.validators().map(({ url }) => url);
  const access = `--validator ${urls.join(" ")} --cert ${tls.cert} --key ${tls.key} --ca ${tls.ca}`;
  const call = (line: string) => run(`swarm netting ${line} ${access}`);
  const decide = async (line: string) => govern(swarm, await run(`swarm netting ${line}`));
  return {
    save,
    run,
    access,
    call,
    decide,
    /** `limits`: of a member's payments and cycles, as `PAYMENT:CYCLE`. */
    open(agentKey: string, limits: string, options: string) {
      const parties = `--agent https://127.0.0.1:${agentPort} --agent-key ${agentKey} --auditor-key trail.pub`;
      const members = banks.map((bic) => `${bic}:${limits}`).join(" ");
      return decide(`open retail --currency EUR ${parties} --member ${members} ${options}`);
    },
    order: (bank: number, line: string) => call(`${line} --as ${banks[bank]} --sign ${banks[bank]}.key`),
    state: async () => decodeGroups((await settlement.getNetting({})).groups)![0]!,
    account: async (institution: number) => (await settlement.getAccounts({ institution })).accounts[0]!,
  };
}

/** Starts the agent, opens the group with a cycle every five seconds, and has each bank prefund 100,000.00 euros. */
export async function startNetting(swarm: Swarm): Promise<void> {
  await swarm.objects.createSecret("retail-agent", { "agent.key": hash("sha256", "agent") });
  await createAgent(swarm, { port: agentPort, cycleSeconds: 5 });
  const group = await groupOf(swarm);
  await group.open(keyNamed("agent").key, "100000.00:100000000.00", "--notice 4");
  await eventually(async () => assert.equal((await group.state()).members.filter(({ writer }) => writer).length, 3));
  for (const bank of banks.keys()) await group.order(bank, "prefund retail 100000.00");
}
