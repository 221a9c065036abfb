/** Compares the two tokenizers on documents of every message and shape. DOCUMENTS sets their number for each message. */
import { expect } from "vitest";
import { compareSpellings } from "../../../gateway/testing/xml-spellings.ts";
import { createSeededRandom } from "../../../testkit/random.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { generateDocument } from "../schemas/document-generator.ts";
import { supportedMessages } from "../schemas/official-schemas.ts";
import { mutateDocument } from "../schemas/xml-document-mutator.ts";

const count = Number(process.env["DOCUMENTS"] ?? sized({ usual: 150, long: 1_500 }));

scenario("the fast and the general tokenizer agree on every message", () => {
  const random = createSeededRandom(4);
  const messages = supportedMessages.filter((name) => !name.startsWith("head."));
  const outcomes = messages.flatMap((message) =>
    Array.from({ length: count }, (_, at) => {
      const valid = generateDocument(message, random);
      return compareSpellings(at % 2 === 0 ? valid : mutateDocument(valid, random), random);
    }),
  );
  const fast = outcomes.filter(({ plain }) => plain === "fast").length;
  expect(fast).toBeGreaterThan(outcomes.length / 2);
  return `${3 * outcomes.length} spellings; ${fast} of ${outcomes.length} plain ones by the fast tokenizer alone`;
});
