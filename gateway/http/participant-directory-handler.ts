/** The chain's directory as banks read it: the participants, and the agents that are paid through each. */
import type { Directory } from "../chain/participant-directory.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, problem } from "../runtime/http-responses.ts";

export async function getInstitutionsResponse(directory: Directory | undefined): Promise<HttpResponse> {
  if (directory === undefined) return problem(503, "the gateway does not know the participants yet; try again");
  const body = await runCooperatively(encodeChunks(serializeInstitutions(directory)));
  return { status: 200, type: "application/json", body };
}

function* serializeInstitutions({ institutions, currencies }: Directory): Generator<string> {
  let before = '{"institutions":[';
  for (const { index, bic, lei, suspended, reachableParties } of institutions.values()) {
    yield before + JSON.stringify({ bic, lei, currencies: currencies(index), suspended, reachableParties });
    before = ",";
  }
  yield "]}\n";
}
