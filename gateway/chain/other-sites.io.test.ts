import { X509Certificate } from "node:crypto";
import { createSecureServer } from "node:http2";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { pino } from "pino";
import { expect, onTestFinished, test } from "vitest";
import { failOver } from "../../client/failover.ts";
import type { ValidatorList } from "../../client/validator-pool.ts";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { SettlementService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { createMetrics } from "../runtime/metrics.ts";
import { connectValidators, fetchDirectory } from "./validator-client.ts";

test("a server counts as a seat only under its site's authority and subject, and only with its share of all power", async () => {
  const [right, wrong] = [await makeAuthority(), await makeAuthority()];
  const directory = { members: [{ seat: "b-0", power: 1n }] };
  const handler = connectNodeAdapter({
    routes: (router) => router.rpc(SettlementService.method.getDirectory, () => directory),
  });
  const server = createSecureServer(await issueCertificate(right, "CN=b", "internal.svc"), handler);
  const port = await listenLocally(server);
  const validators = [{ seat: "b-0", site: "b", url: `https://127.0.0.1:${port}` }];
  const connections = connectValidators({ validators, archives: [] }, pino({ level: "silent" }), createMetrics());
  onTestFinished(() => {
    connections.close();
    server.close();
  });
  const trust = ({ cert }: typeof right, subject = "CN=b") => ({
    authorities: ["AAAA", new X509Certificate(cert).raw.toString("base64")],
    subjects: [subject],
  });
  async function isBelieved(others: Omit<ValidatorList, "validators">) {
    connections.use({ validators, ...others });
    return (await fetchDirectory(connections.validators, 10_000, connections.unlistedPower())) !== undefined;
  }
  expect(await isBelieved({})).toBe(false);
  expect(await isBelieved({ sites: { b: trust(right) } })).toBe(true);
  expect(await isBelieved({ sites: { b: trust(right) }, unlistedPower: 3 })).toBe(false);
  expect(await isBelieved({ sites: { b: trust(wrong), c: trust(right) } })).toBe(false);
  expect(await isBelieved({ sites: { b: trust(right, "CN=c") } })).toBe(false);
});

test("own seats share the submissions, and other sites come before a silent one", async () => {
  const targets = [{ isRemote: true }, {}, {}, { isSilent: () => true }];
  async function order(first: number) {
    const tried: number[] = [];
    await failOver(targets, first, async (target) => void tried.push(targets.indexOf(target)));
    return tried.join("");
  }
  expect([await order(0), await order(1)]).toEqual(["1203", "2103"]);
});
