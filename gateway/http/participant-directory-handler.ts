/** The chain's directory as banks read it: the participants, and the agents that are paid through each. */
import { homeOf, isMoving } from "../../protocol/ledger/state/links/homes.ts";
import { type Chains, type Followed, isUnavailable } from "../chain/chains.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, problem } from "../runtime/http-responses.ts";

export async function getInstitutionsResponse(chains: Chains<Followed>): Promise<HttpResponse> {
  const directory = chains.directory();
  if (directory === undefined) return problem(503, "the gateway does not know the participants yet; try again");
  const body = await runCooperatively(encodeChunks(serializeInstitutions(directory, chains)));
  return { status: 200, type: "application/json", body };
}

/** A shard's governors can suspend a bank there, of which the hub knows nothing. */
function isSuspendedAtHome(chains: Chains<Followed>, index: number): boolean {
  const home = chains.homeOf(index);
  return !isUnavailable(home) && home.directory()?.institutions.get(index)?.suspended === true;
}

function* serializeInstitutions(directory: Directory, chains: Chains<Followed>): Generator<string> {
  const { institutions, currencies, fundingAccounts, isLinked } = directory;
  let before = '{"institutions":[';
  for (const bank of institutions.values()) {
    const { index, bic, lei, reachableParties } = bank;
    const suspended = bank.suspended || (isLinked && isSuspendedAtHome(chains, index));
    const place = isLinked ? { home: homeOf(bank), moving: isMoving(bank) } : {};
    const funds = [...new Set(currencies(index))].filter((currency) => fundingAccounts(index, currency).length > 0);
    const roles = funds.length > 0 ? { funds } : {};
    yield before +
      JSON.stringify({ bic, lei, currencies: currencies(index), ...roles, suspended, reachableParties, ...place });
    before = ",";
  }
  yield "]}\n";
}
