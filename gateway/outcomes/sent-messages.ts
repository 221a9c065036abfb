/**
 * The messages that this gateway has just submitted. Their answer and their feed entries follow within moments, and
 * need not fetch them again. This is only a cache: a message's hash commits to all that is here.
 */

import type { Work } from "../../lib/async/slices.ts";
import { andThen, finished } from "../../lib/async/slices.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import type { Recipient } from "../iso20022/bank-profiles.ts";
import type { Output } from "../iso20022/output.ts";
import { reportOutput } from "../iso20022/output.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { ExecutedMessage, MessageContent } from "./message-content.ts";
import { readContent } from "./message-content.ts";
import { buildFirstReport } from "./status-report-builder.ts";

/** How long a message stays after its submission has ended, ms. */
const GRACE_MS = 2_000;

export class SentMessage {
  readonly opened: MessageWithPayload;
  private content: MessageContent | undefined;
  private report: StatusReport | undefined;
  private output: Output | undefined;

  constructor(opened: MessageWithPayload) {
    this.opened = opened;
  }

  readContent(): Work<MessageContent> {
    if (this.content) return finished(this.content);
    return andThen(readContent(this.opened), (content) => {
      this.content = content;
      return content;
    });
  }

  /** Returns the report on its block's receipts. A message is executed once, so that is built once. */
  reportOn(executed: ExecutedMessage, directory: Directory): Work<StatusReport> {
    if (this.report) return finished(this.report);
    return andThen(buildFirstReport([executed], directory), (report) => {
      this.report = report;
      return report;
    });
  }

  /** Like `reportOutput`. A long report is generated as it is read, so only a short one can be shared. */
  write(report: StatusReport, to: Recipient | undefined): Output {
    if (report !== this.report || report.transactions.length > 1) return reportOutput(report, to);
    const { output } = this;
    if (output === undefined) {
      this.output = reportOutput(report, to);
      return this.output;
    }
    // The answer and the feed have had it. Kept any longer, it would be copied into the heap's old generation.
    this.content = this.report = this.output = undefined;
    return output;
  }
}

export class SentMessages {
  private readonly byName = new Map<string, SentMessage>();

  /** `name`: the message's hash, hexadecimal. */
  get(name: string): SentMessage | undefined {
    return this.byName.get(name);
  }

  /** Keeps these messages until a moment after `until`. */
  keep(messages: readonly { readonly name: string; readonly sent: SentMessage }[], until: Promise<unknown>): void {
    for (const { name, sent } of messages) this.byName.set(name, sent);
    const forget = () => {
      for (const { name } of messages) this.byName.delete(name);
    };
    void until.then(() => setTimeout(forget, GRACE_MS).unref());
  }
}
