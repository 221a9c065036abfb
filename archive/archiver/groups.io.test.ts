/** What a group of gateways may do at an archiver. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { bankName } from "../../protocol/gateway-groups.ts";
import { parseCanonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { genesisSchema } from "../../protocol/ledger/state/genesis.ts";
import { delegating, testGenesis } from "../../protocol/ledger/testing/chain.ts";
import { createSignedChain, membersNamed } from "../../protocol/ledger/testing/signed-chain.ts";
import { createClients } from "../../validator/rpc/testing/servers.ts";
import { startArchiver } from "./archiver.ts";
import { serveChain, settingsFor } from "./testing/archive-fixture.ts";

const authority = await makeAuthority();
const banks = delegating().institutions!;
const isDenied = { code: Code.PermissionDenied };

/** The first bank has paid the second. Its access also names the group `south`, which serves the third. */
async function start() {
  const access = {
    authorities: [{ name: "swarm", certificate: authority.cert }],
    principals: [{ name: "claimed", roles: ["read" as const], subjects: ["CN=gateways,OU=group-south"] }],
  };
  const institutions = banks.with(0, { ...banks[0]!, access });
  const served = await serveChain(createSignedChain(testGenesis({ members: membersNamed("seat"), institutions })));
  const paid = served.pay("first");
  const folder = temporaryFolder();
  const { cert, key } = await issueCertificate(authority, "CN=archiver");
  const tls = { cert: join(folder, "cert"), key: join(folder, "key"), ca: join(folder, "ca") };
  writeFileSync(tls.cert, cert);
  writeFileSync(tls.key, key);
  writeFileSync(tls.ca, authority.cert);
  const store = temporaryFolder();
  const settings = {
    ...settingsFor(served.chain.genesis, [served.url], store),
    tls: { ...tls, gateways: ["CN=gateways"] },
  };
  const archiver = await startArchiver(settings, undefined, served.chain.now);
  onTestFinished(archiver.stop);
  await archiver.sync();
  async function asGroup(name: string, bank: number) {
    const issued = await issueCertificate(authority, `OU=group-${name},CN=gateways`, [bankName(banks[bank]!.bic)]);
    return createClients(`https://127.0.0.1:${archiver.port}`, { ca: authority.cert, ...issued });
  }
  return { paid, store, asGroup };
}

test("a group reads its own banks' lists, recalls and payments, and no others", async () => {
  const { paid, asGroup } = await start();
  const { settlement } = await asGroup("north", 0);
  const reads = (institution: number) => [
    () => settlement.readBankList({ institution }),
    () => settlement.readExcerpts({ institution, messages: paid.messages, heights: [paid.height] }),
    () => settlement.listRecalls({ institution }),
    () => settlement.findPayments({ institution }),
    () => settlement.watchSettlements({ institution, fromHeight: 1n })[Symbol.asyncIterator]().next(),
  ];
  for (const call of reads(0)) await call();
  expect((await settlement.getPrivate(paid)).contents).toHaveLength(1);
  for (const call of [...reads(1), () => settlement.getBlockRange({ fromHeight: 1n })])
    await expect(call(), String(call)).rejects.toMatchObject(isDenied);
});

test("a bank's list begins with its own opening balances and limits, and with no other bank's", async () => {
  const { asGroup } = await start();
  const { genesis } = await (await asGroup("north", 1)).settlement.readBankList({ institution: 1 });
  const { accounts } = genesisSchema.parse(parseCanonicalJson(genesis));
  const all = testGenesis().genesis.accounts;
  const isOwn = ({ institution }: (typeof all)[number]) => institution === banks[1]!.bic;
  expect(accounts.map((account) => isOwn(account) && account)).toEqual(all.map((account) => isOwn(account) && account));
  const others = accounts.filter((account) => !isOwn(account));
  expect(others.filter((each) => each.openingBalance || each.debitCap || each.perDayLimit)).toEqual([]);
});

test("a bank cannot make a group its own client, and so share its quotas and its name in the logs", async () => {
  const { paid, asGroup } = await start();
  const { settlement } = await asGroup("south", 2);
  await expect(settlement.getPayment(paid)).rejects.toMatchObject(isDenied);
  await expect(settlement.getPrivate(paid)).rejects.toMatchObject({ code: Code.NotFound });
});

test("a group's security log is filed under its name, whatever the lines say", async () => {
  const { store, asGroup } = await start();
  await (await asGroup("north", 0)).securityLog.fileSecurityLog({ lines: '{"name":"south"}\n' });
  const keys = readdirSync(store, { recursive: true, encoding: "utf8" });
  expect(keys.filter((key) => key.includes("-gateway-"))).toEqual([expect.stringMatching(/-gateway-north-\w{32}\./)]);
});
