/** Maps API server errors and timeouts to messages and exit codes. */
import { type ApiFailure, noCredentials } from "../../operator/kube/api-client.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { ApiAccess } from "./select-api-server.ts";

/** Why a command failed: a message and the exit code. */
export interface Failed {
  readonly kind: "failed";
  readonly code: ExitCode;
  readonly reason: string;
}

export const failed = (code: ExitCode, reason: string): Failed => ({ kind: "failed", code, reason });

/** `what` names the object, e.g. "swarm quickstart", in the not-found message. */
export function failureOf({ name, namespace, isDevnet }: ApiAccess, failure: ApiFailure, what: string): Failed {
  const { kind, status, message, causes } = failure;
  if (failure.reason === noCredentials)
    return failed(exitCodes.refused, `For the API server at ${name} there are ${withFullStop(message)}`);
  switch (kind) {
    case "unreachable":
    case "lost":
    case "aborted":
      return failed(
        exitCodes.unreachable,
        `The API server at ${name} does not answer: ${withFullStop(message)}${isDevnet ? " Is npm start running? Another server is chosen with --kubeconfig FILE." : ""}`,
      );
    case "timeout":
      return failed(exitCodes.timeout, `The API server at ${name} is too slow: ${withFullStop(message)}`);
    case "malformed":
    case "too-large":
      return failed(exitCodes.failed, `The server at ${name} is not an API server: ${withFullStop(message)}`);
    case "refused":
      break;
  }
  const because = [withFullStop(message), ...causes.map((cause) => `${cause.field}: ${withFullStop(cause.message)}`)];
  switch (status) {
    case 400:
    case 422:
      return failed(exitCodes.usage, because.join("\n  "));
    case 401:
      return failed(
        exitCodes.refused,
        `The API server at ${name} does not accept your credentials: ${withFullStop(message)}`,
      );
    case 403:
    case 409:
      return failed(exitCodes.refused, because.join("\n  "));
    case 404:
      // Without "not found" the server means that the type is not installed.
      return message.includes(" not found")
        ? failed(exitCodes.notFound, `There is no ${what} in namespace ${namespace} of ${name}.`)
        : failed(
            exitCodes.notFound,
            `The API server at ${name} does not know this kind of object: ${withFullStop(message)} Are the definitions in crds/ installed there?`,
          );
    default:
      return failed(
        status === 429 || status >= 500 ? exitCodes.unreachable : exitCodes.failed,
        `The API server at ${name} says ${status}: ${withFullStop(message)}`,
      );
  }
}

const withFullStop = (message: string) => (/[.!?]$/.test(message) ? message : `${message}.`);
