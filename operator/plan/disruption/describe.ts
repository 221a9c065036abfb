/** Names disruptions in messages. Their ids are made to be unique, and mean little to a reader. */
import type { Disruption } from "../observed-state-types.ts";

/** The disruption as the object of a sentence, such as `the restart of bank-north-0-g1`. */
export function describeDisruption({
  identities,
  transaction,
}: Pick<Disruption, "identities" | "transaction">): string {
  const body = transaction?.body;
  switch (body?.kind) {
    case undefined:
      return `the restart of ${identities.join(", ")}`;
    case "rotate-seat":
      return `the handover of seat ${body.seat}`;
    case "set-members":
      return "the change of the validator set";
    case "change-learners":
      return body.admit.length > 0 ? "the admission of new validators" : "the removal of unused validators";
    case "set-parameters":
      return "the change of consensus parameters";
    case "activate-protocol":
      return `the switch to protocol version ${body.version}`;
    case "set-site-profile":
      return "the update of this site's connection details";
  }
}
