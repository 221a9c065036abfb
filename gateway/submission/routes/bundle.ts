/** The route of single payments that the bank's delegate may sign: each is an entry of the next bundle. */

import { type EntryMessage, toEntry } from "../../chain/signed-message-builder.ts";
import { wait } from "../../runtime/tasks.ts";
import type { Route } from "../attempt.ts";
import { joinBundle, submitEntry } from "../message-tracking.ts";
import { answerAt, type BundlePlace } from "../payment-bundler.ts";
import { buildFileRecord } from "../pre-signing-checks.ts";
import { mayHaveOutcome, type RecordedFile, reportOnFile, type SignedFile, signFile, submitPart } from "./ledger.ts";

/** `place` is absent while the file is in no bundle. */
type BundledFile = RecordedFile<EntryMessage> & { readonly place?: BundlePlace };

export const bundleRoute: Route<SignedFile<EntryMessage>, BundledFile> = {
  sign: (attempt, prepared) => signFile(attempt, prepared, toEntry),

  *record(attempt, signed) {
    const { prepared, messages, submitOptions } = signed;
    if (prepared.record) return { kind: "recorded", signed, state: prepared.record };
    const entry = messages[0]!;
    const file = yield* buildFileRecord(attempt, prepared, messages);
    // What the chain may have already is looked up before it joins a bundle.
    if (mayHaveOutcome(attempt, prepared, entry.idHash))
      return { kind: "recorded", signed, state: yield* wait(attempt.options.store.add(file)) };
    const place = yield* joinBundle(attempt, entry, submitOptions, file);
    return { kind: "recorded", signed, state: place.state!, place };
  },

  submit(attempt, file) {
    const { signed, place } = file;
    const submit = () => (place ? answerAt(place) : submitEntry(attempt, signed.messages[0]!, signed.submitOptions));
    return submitPart(attempt, file, 0, submit);
  },

  report: reportOnFile,
};
