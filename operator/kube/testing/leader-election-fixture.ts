/** Candidates of a leader election against the faulty server, with manual clocks. */
import { setImmediate } from "node:timers/promises";
import type { ApiClient } from "../api-client.ts";
import { sleep, waitForAbort } from "../clock.ts";
import {
  type ElectionEnd,
  type ElectionEvent,
  type ElectionTimes,
  type Leadership,
  runElection,
} from "../leader-election.ts";
import type { Fixture } from "./fixture.ts";
import { createManualTime } from "./manual-clock.ts";

export interface CandidateOptions {
  readonly name: string;
  readonly skew?: { readonly rate?: number; readonly offsetMs?: number };
  /** Time that the candidate's work takes to end after its term, by its own clock. */
  readonly endsAfterMs?: number;
  readonly times?: Partial<ElectionTimes>;
}

export interface Candidate {
  readonly name: string;
  /** Returns whether the candidate's work is still running. */
  readonly acting: () => boolean;
  readonly leadership: () => Leadership | undefined;
  readonly events: readonly ElectionEvent[];
  readonly stop: () => void;
  readonly end: Promise<ElectionEnd>;
}

export interface Election {
  readonly add: (options: CandidateOptions) => Candidate;
  readonly acting: () => readonly string[];
  /** Advances time in small steps; after each, waits until its effects have ended, then calls `onStep`. */
  readonly pass: (milliseconds: number, onStep?: () => void) => Promise<void>;
  /** Resolves when no more answers are expected. */
  readonly settle: () => Promise<void>;
}

const stepMs = 250;

export function createElection(fixture: Fixture): Election {
  const time = createManualTime();
  const candidates: Candidate[] = [];
  let open = 0;

  /** Counts open requests, so that the test can detect when the system is idle. */
  function counted(api: ApiClient): ApiClient {
    return {
      ...api,
      async request(request) {
        open++;
        try {
          return await api.request(request);
        } finally {
          open--;
        }
      },
    };
  }

  async function settle(): Promise<void> {
    for (let quiet = 0; quiet < 4; quiet = open === fixture.server.held() ? quiet + 1 : 0) await setImmediate();
  }

  function add({ name, skew = {}, endsAfterMs = 0, times }: CandidateOptions): Candidate {
    const clock = time.clock(skew);
    const stop = new AbortController();
    const events: ElectionEvent[] = [];
    let leadership: Leadership | undefined;
    const end = runElection({
      api: counted(fixture.client(name, clock)),
      namespace: "system",
      name: "operator",
      identity: name,
      clock,
      random: () => 0.5,
      signal: stop.signal,
      onEvent: (event) => events.push(event),
      ...(times ? { times } : {}),
      lead: async (term) => {
        leadership = term;
        await waitForAbort(term.signal);
        await sleep(clock, endsAfterMs, new AbortController().signal);
        leadership = undefined;
      },
    });
    const candidate: Candidate = {
      name,
      acting: () => leadership !== undefined,
      leadership: () => leadership,
      events,
      stop: () => stop.abort(),
      end,
    };
    candidates.push(candidate);
    return candidate;
  }

  return {
    add,
    settle,
    acting: () => candidates.filter((one) => one.acting()).map(({ name }) => name),
    async pass(milliseconds, onStep = () => {}) {
      await settle();
      for (let left = milliseconds; left > 0; left -= stepMs) {
        time.advance(Math.min(stepMs, left));
        await settle();
        onStep();
      }
    },
  };
}
