/** Clients of validators, for commands. */
import { type Client, createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { withReadDeadline } from "../../lib/net/timeout-after-io-transport.ts";
import { SettlementService } from "../../protocol/proto/validator/v1/validator_pb.js";

// Closes idle connections, so that the command can end.
const transport = (url: string) =>
  withReadDeadline(createConnectTransport({ httpVersion: "2", baseUrl: url, idleConnectionTimeoutMs: 50 }));

export const connectSettlement = (url: string): Client<typeof SettlementService> =>
  createClient(SettlementService, transport(url));
