/** The chain's directory as banks read it: the participants, and the agents that are paid through each. */
import { homeOf, isMoving } from "../../protocol/ledger/state/links/homes.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, problem } from "../runtime/http-responses.ts";

export async function getInstitutionsResponse(directory: Directory | undefined): Promise<HttpResponse> {
  if (directory === undefined) return problem(503, "the gateway does not know the participants yet; try again");
  const body = await runCooperatively(encodeChunks(serializeInstitutions(directory)));
  return { status: 200, type: "application/json", body };
}

function* serializeInstitutions({ institutions, currencies, fundingAccounts, isLinked }: Directory): Generator<string> {
  let before = '{"institutions":[';
  for (const bank of institutions.values()) {
    const { index, bic, lei, suspended, reachableParties } = bank;
    const place = isLinked ? { home: homeOf(bank), moving: isMoving(bank) } : {};
    const funds = [...new Set(currencies(index))].filter((currency) => fundingAccounts(index, currency).length > 0);
    const roles = funds.length > 0 ? { funds } : {};
    yield before +
      JSON.stringify({ bic, lei, currencies: currencies(index), ...roles, suspended, reachableParties, ...place });
    before = ",";
  }
  yield "]}\n";
}
