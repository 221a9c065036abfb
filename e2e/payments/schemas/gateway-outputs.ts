/** Collects everything that a gateway writes (answers, reports, deliveries) for valid and invalid files. */

import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BANKS } from "../../../gateway/testing/directory-fixture.ts";
import { serveGateway, until, writeKeyFiles } from "../../../gateway/testing/harness.ts";
import { fetchChecked, readWholeFeed } from "../../../gateway/testing/openapi-client.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { SteppedSwarm } from "../../../testkit/virtual-time/stepped-swarm.ts";
import { mutateDocument } from "./xml-document-mutator.ts";

const cases = join(import.meta.dirname, "../../../gateway/cases");
/** Time at which the cases were written. */
const NOW = Date.UTC(2026, 11, 21, 0, 10, 5);

/** Returns the documents by the name of their message. */
export async function collectGatewayOutputs(
  random: (below: number) => number,
  mutated: number,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const folder = mkdtempSync(join(tmpdir(), "outputs-"));
  const swarm = await SteppedSwarm.start({ time: NOW });
  const institutions = await writeKeyFiles(folder);
  const { gateway, port, close } = await serveGateway(
    {
      listen: { port: 0 },
      validators: swarm.validators,
      institutions,
      allowInsecureInstitutionHeader: true,
    },
    () => NOW,
  );
  const base = `http://127.0.0.1:${port}`;
  await until(() => gateway.notReady() === undefined);

  const written = new Map<string, string[]>();
  const collect = (xml: string) => {
    const name = /xmlns="urn:iso:std:iso:20022:tech:xsd:([^"]+)"/.exec(xml)?.[1];
    if (name === undefined) throw new Error(`the gateway answered with no ISO 20022 message: ${xml}`);
    written.set(name, [...(written.get(name) ?? []), xml]);
  };
  for (const [at, file] of buildInputFiles(random, mutated).entries()) {
    // Some files wait for a block in which their bank has no funds, and are reported only in the feed.
    const isUnfunded = at % 100 > 50 && at % 100 <= 60;
    swarm.settlesAtOnce = isUnfunded ? "awaited" : "all";
    const headers = {
      "x-institution": BANKS[0],
      "content-type": "application/xml",
      accept: "application/xml",
      ...(isUnfunded && { prefer: "respond-async" }),
    };
    const answer = await fetchChecked(`${base}/iso20022`, { method: "POST", headers, body: file });
    if (answer.status !== 202) collect(await answer.text());
    if (at % 100 === 60) await swarm.settleUnfunded(NOW);
  }
  const last = await swarm.settle(NOW);
  await until(() => last.messages.length === 0 || gateway.recent.height >= last.height);
  for (const bic of BANKS)
    for (const feed of ["feed", "reports"]) for (const { xml } of await readWholeFeed(base, bic, feed)) collect(xml);

  await close();
  await swarm.close();
  rmSync(folder, { recursive: true });
  return written;
}

function buildInputFiles(random: (below: number) => number, mutated: number): readonly string[] {
  const sent = readdirSync(cases).filter((name) => name.endsWith(".xml"));
  const texts = sent.map((name) => readFileSync(join(cases, name), "utf8"));
  for (let at = 0; at < mutated; at++) {
    const uetr = `7d3c5a10-0000-4000-8000-${String(at).padStart(12, "0")}`;
    const payment = { date: at % 2 === 0 ? "2026-12-21" : "2026-12-20", transactionId: `T-${at}` };
    const version = 2 + (at % 12);
    const payments = [
      { ...payment, uetr: version < 8 ? undefined : uetr },
      { ...payment, transactionId: `U-${at}`, uetr: undefined },
    ];
    const file = writeFile({ version, messageId: `M-${at}`, creationTime: "2026-12-21T00:10:00Z", payments });
    texts.push(at % 3 === 0 ? file : mutateDocument(file, random));
  }
  return texts;
}
