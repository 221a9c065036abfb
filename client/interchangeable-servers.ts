/** One transport over servers that give the same answers, such as the two archivers of a zone. */

import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import { anySignal } from "../lib/async/any-signal.ts";
import { type FailoverTarget, failOver } from "./failover.ts";

export interface Server extends FailoverTarget {
  readonly transport: Transport;
}

/** These errors are about the server or its store. Any other is an answer, which the next server would repeat. */
const faults: readonly Code[] = [
  Code.Unavailable,
  Code.DeadlineExceeded,
  Code.DataLoss,
  Code.Internal,
  Code.Unknown,
  Code.Aborted,
  Code.Canceled,
];

/**
 * Asks the server that answered last, and the next if that one fails or is silent. Staying with one keeps heights from
 * going back and forth. Calls must be safe to repeat. A stream changes its server only before its first message. If
 * all fail, the call rejects with the first error that says more than UNAVAILABLE, or else with the first.
 */
export function overInterchangeable(servers: readonly Server[]): Transport {
  let preferred = 0;

  async function ask<Answer>(
    signal: AbortSignal | undefined,
    call: (transport: Transport, signal: AbortSignal) => Promise<Answer>,
  ): Promise<Answer> {
    const errors: ConnectError[] = [];
    const attempts: AbortController[] = [];
    const won = await failOver(servers, preferred, async (server) => {
      const attempt = new AbortController();
      attempts.push(attempt);
      const answer = call(server.transport, signal ? anySignal(signal, attempt.signal) : attempt.signal);
      const error = await answer.then(() => undefined, ConnectError.from);
      if (!error || signal?.aborted || !faults.includes(error.code)) return { answer, server, attempt };
      errors.push(error);
      return undefined;
    });
    for (const attempt of attempts) if (attempt !== won?.attempt) attempt.abort();
    if (!won) throw errors.find(({ code }) => code !== Code.Unavailable) ?? errors[0];
    preferred = servers.indexOf(won.server);
    return won.answer;
  }

  return {
    unary: (method, signal, timeoutMs, header, input) =>
      ask(signal, (transport, own) => transport.unary(method, own, timeoutMs, header, input)),
    async stream(method, signal, timeoutMs, header, input) {
      const requests = await Array.fromAsync(input);
      async function* repeated() {
        yield* requests;
      }
      return ask(signal, async (transport, own) => {
        const response = await transport.stream(method, own, timeoutMs, header, repeated());
        // A stream's error comes in place of a message.
        const messages = response.message[Symbol.asyncIterator]();
        const first = await messages.next();
        async function* all() {
          if (first.done) return;
          yield first.value;
          yield* { [Symbol.asyncIterator]: () => messages };
        }
        return { ...response, message: all() };
      });
    },
  };
}
