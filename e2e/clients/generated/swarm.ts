/** The swarm of the generated clients, with something for every operation to show. */

import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { expect } from "vitest";
import { saveCredentials } from "../../../devnet/sites/site.ts";
import { type TestFile, type TestPayment, writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { findFreePort } from "../../../lib/testing/free-port.ts";
import { closingOnceAt } from "../../../protocol/ledger/testing/calendars.ts";
import { lazy, useSwarm } from "../../../testkit/scenario.ts";
import { type Nginx, startNginx } from "../../../testkit/servers/nginx.ts";
import { govern, oneGovernor } from "../../../testkit/swarm/governance.ts";
import { frankfurt, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";

/** Letters of two, three and four bytes. */
export const debtorName = "Åsa Müller 株式会社 𠮷田";
export const officerSubject = "CN=officer";
/** Nothing listens here, so all payments of Singapore wait for its desk, and its webhook fails. */
const deadUrl = `http://127.0.0.1:${await findFreePort()}/`;
const screening = { url: deadUrl, onOutage: "Hold" };

/** Writes a file of one payment with new identifiers, by default from Frankfurt to Stockholm. */
export function order(payment: TestPayment = {}, write: (file: TestFile) => string = writeFile) {
  const uetr = randomUUID();
  const messageId = uetr.replaceAll("-", "");
  const header = {
    messageId,
    creationTime: new Date().toISOString(),
    instructingAgent: payment.debtorAgent ?? frankfurt,
  };
  return { uetr, messageId, body: write({ ...header, payments: [{ uetr, debtorName, ...payment }] }) };
}

export function useClientsSwarm(): () => Promise<Swarm> {
  const gateway = { institutions: [{ bic: singapore, screening, webhook: { url: deadUrl } }] };
  const shared = useSwarm(
    "quickstart",
    { genesis: { governance: oneGovernor }, gateway },
    { ownCertificates: true, people: { [singapore]: { officer: ["screen"] } } },
  );
  return lazy(async () => {
    const swarm = await shared();
    await closeDollarDay(swarm);
    return swarm;
  });
}

/** Gives Stockholm a statement that is larger than a proxy's buffers. Payments in euros go on. */
async function closeDollarDay(swarm: Swarm): Promise<void> {
  const payer = swarm.bank(frankfurt);
  await payer.pay(stockholm, { currency: "USD", count: 200, perFile: 200 }).expectSettledOnce();
  expect((await payer.post(order({ currency: "USD" }).body, "?wait=30")).body).toContain("ACSC");
  const calendar = closingOnceAt(Date.now() + 30_000);
  await govern(swarm, { kind: "set-calendar", currency: "USD", calendar });
  const statement = () => swarm.bank(stockholm).send("/accounts/USD/statement");
  await eventually(async () => expect((await statement()).body).toContain(debtorName), 120_000);
}

/** Returns a folder with the bank's own tls.crt and tls.key, and with ca.crt. */
export async function saveBankCredentials(swarm: Swarm, bic: string): Promise<string> {
  const folder = join(swarm.directory, "clients", bic);
  saveCredentials(folder, await swarm.issue(`CN=${bic}`));
  return folder;
}

/** Starts the bank's own proxy, which presents its certificate. Nothing but TLS is configured. */
export async function startBankProxy(swarm: Swarm, bic: string): Promise<Nginx> {
  const tls = await saveBankCredentials(swarm, bic);
  return startNginx(
    `https://127.0.0.1:${swarm.gateway(0).port("clients")}`,
    `proxy_ssl_certificate ${tls}/tls.crt;
     proxy_ssl_certificate_key ${tls}/tls.key;
     proxy_ssl_trusted_certificate ${tls}/ca.crt;
     proxy_ssl_verify on;
     proxy_ssl_name localhost;
     proxy_ssl_protocols TLSv1.3;`,
  );
}
