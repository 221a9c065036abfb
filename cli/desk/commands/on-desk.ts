/** Finds the gateway, and the bank for which the user acts there. */
import { GatewayError } from "../../client/ask-gateway.ts";
import { type GatewayOptions, type OpenAccess, withGateway } from "../../cluster/find-swarm-endpoints.ts";
import { type ExitCode, exitCodes } from "../../output/exit-codes.ts";
import type { Output } from "../../output/output.ts";
import type { Desk } from "../actions/perform.ts";
import { readSession, type Session } from "../actions/session.ts";

export type DeskOptions = GatewayOptions & { readonly as?: string; readonly person?: string };

/** Turns a `GatewayError` of `use` into its exit code. */
export const onDesk = (
  open: OpenAccess,
  options: DeskOptions,
  output: Output,
  use: (desk: Desk, session: Session) => Promise<ExitCode>,
) =>
  withGateway(open, options, output, async (gateway) => {
    try {
      const session = await readSession({ gateway, bic: options.as, person: options.person });
      return await use({ gateway, bic: session.bic, person: options.person }, session);
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
      return output.fail(error.isRefusal ? exitCodes.refused : exitCodes.unreachable, error.message);
    }
  });
