import "reflect-metadata";
import { createRouterTransport } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { clientsOver } from "../../client/connect.ts";
import { uetrAt } from "../../gateway/testing/pacs008-fixtures.ts";
import { issueCertificate, makeAuthority, systemAccess } from "../../lib/testing/certificates.ts";
import {
  SettlementService,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorServices } from "../../validator/driver/service-interfaces.ts";
import { createClients, scriptedServices, setAccess, startTlsServer } from "../../validator/rpc/testing/servers.ts";
import { fetchProof } from "./fetch-payment-proof.ts";

const { services } = scriptedServices();
const banks = ["CN=Bank A", "CN=Bank B"];

/** Serves a validator's API with mutual TLS, and returns a function that fetches a proof as a certificate's subject. */
async function serve(changed: Partial<ValidatorServices> = {}) {
  const authority = await makeAuthority("CN=authority");
  const own = await issueCertificate(authority, "CN=validator");
  setAccess(services, ...banks.map((subject) => systemAccess(authority.cert, subject)));
  const server = await startTlsServer({ ...services, ...changed }, own, authority.cert, { operators: ["CN=operator"] });
  onTestFinished(() => server.rpc.close());
  return async (subject: string, from?: string) => {
    const issued = await issueCertificate(authority, subject);
    return fetchProof([createClients(server.url, { ca: authority.cert, ...issued }).settlement], uetrAt(1), { from });
  };
}

test("both banks of a payment fetch its proof with their own certificates, and no other bank does", async () => {
  const fetchAs = await serve();
  for (const bank of banks) expect(await fetchAs(bank)).toMatchObject({ kind: "proof" });
  expect(await fetchAs("CN=outsider")).toMatchObject({ reason: expect.stringContaining("its subject is unknown") });
});

test("another bank's payment with the same UETR does not hide a proof", async () => {
  const fetchAs = await serve({
    payment: (_, ids) => services.payment(0, ids),
    proof: async (institution) => ({ kind: "proof", bytes: Uint8Array.of(institution) }),
  });
  expect(await fetchAs("CN=operator")).toMatchObject({ reason: expect.stringContaining("--from") });
  const second = await fetchAs("CN=operator", services.directory().institutions[1]?.bic);
  expect(second.kind === "proof" && [...second.bytes]).toEqual([1]);
});

test("one validator of four can neither deny a proof nor invent one", async () => {
  const down = clientsOver(createRouterTransport(() => {})).settlement;
  const empty = createRouterTransport(({ service }) => service(SettlementService, { getDirectory: () => ({}) }));
  const denying = clientsOver(empty).settlement;
  expect(await fetchProof([down, down, down, denying], uetrAt(1))).toEqual({ kind: "unreachable" });
  expect(await fetchProof([down, down, denying, denying], uetrAt(1))).toMatchObject({ kind: "none" });
  const invented = createRouterTransport(({ service }) =>
    service(SettlementService, {
      getDirectory: () => ({ institutions: [{}] }),
      getPayment: () => ({ state: State.SETTLED }),
      getProof: () => ({ proof: Uint8Array.of(1, 2, 3) }),
    }),
  );
  const liar = clientsOver(invented).settlement;
  expect(await fetchProof([liar, denying, denying, down], uetrAt(1))).toMatchObject({ kind: "none" });
  expect(await fetchProof([liar, down, down, down], uetrAt(1))).toEqual({ kind: "unreachable" });
});
