import { GatewayError } from "../client/ask-gateway.ts";
import type { GatewayAddress } from "../client/gateway-http.ts";
import { type GatewayOptions, type OpenAccess, withGateway } from "../cluster/find-swarm-endpoints.ts";
import { exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";

/** Finds a gateway for a command, and turns a `GatewayError` into its exit code. */
export const runOnGateway = (
  open: OpenAccess,
  options: GatewayOptions,
  output: Output,
  use: (gateway: GatewayAddress) => Promise<void>,
) =>
  withGateway(open, options, output, async (gateway) => {
    try {
      await use(gateway);
      return exitCodes.ok;
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
      return output.fail(error.isRefusal ? exitCodes.refused : exitCodes.unreachable, error.message);
    }
  });
