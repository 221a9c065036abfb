/** Acts for the banks' compliance desks at the devnet's gateway, which asks for no certificate. */
import { describeDecision, describeParticipants, readDesk, requestDecision } from "../../cli/client/desk-client.ts";
import type { ConsoleDesk, ConsoleDesks } from "../../cli/console/data-source.ts";
import type { SwarmView } from "../live-swarm-state.ts";

export function createDeskView(view: SwarmView): ConsoleDesks {
  const deskOf = (bic: string) => ({ gateway: view.gatewayOf(bic), bic });
  async function describe(bic: string): Promise<ConsoleDesk> {
    const { holds, participants } = await readDesk(deskOf(bic), 1);
    const rows = holds.map(({ pendingId: id, uetr = "–", to, amount, currency, deadline, screening }) => {
      const verdict = `${screening?.verdict ?? "unknown"} ${screening?.caseReference ?? ""}`.trim();
      return { id, uetr, to, amount, currency, deadline, verdict };
    });
    return { bic, note: describeParticipants(participants), holds: rows };
  }
  return {
    list: () =>
      Promise.all(
        view.swarm.spec.gateway.institutions
          .filter(({ screening }) => screening)
          .map(({ bic }) =>
            describe(bic).catch(({ message }: Error) => ({ bic, note: `Unknown. ${message}`, holds: [] })),
          ),
      ),
    decide: (bic, id, action) =>
      requestDecision(deskOf(bic), "/desk/holds", id, action).then(
        (decision) => describeDecision(decision).join(" "),
        ({ message }: Error) => message,
      ),
  };
}
