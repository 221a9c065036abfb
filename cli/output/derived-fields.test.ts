import { expect, test } from "vitest";
import { z } from "zod";
import { fieldsOf } from "./derived-fields.ts";

const source = z.strictObject({
  stage: z.enum(["Idle", "Promoting"]).describe("Stage of the rollout"),
  since: z.iso.datetime().describe("When it began.").optional(),
  paused: z.boolean().default(false),
  seats: z.array(z.strictObject({ name: z.string().max(3), power: z.int().min(0) })).max(1),
  secret: z.string(),
});
const derived = z.object(fieldsOf(source, { seats: true, stage: true, since: "Its start.", paused: true }));

test("what another release writes is read, with only the wanted fields and in their order", () => {
  const seats = [
    { name: "longer", power: 1, added: true },
    { name: "b", power: 2 },
  ];
  expect(JSON.stringify(derived.parse({ stage: "Unheard", seats, secret: "x" }))).toBe(
    '{"seats":[{"name":"longer","power":1},{"name":"b","power":2}],"stage":"Unheard","paused":false}',
  );
});

test.each([{ stage: 1, seats: [] }, { seats: [] }, { stage: "Idle", seats: [{ name: "a", power: -1 }] }])(
  "a missing field or a wrong type is still refused: %j",
  (value) => expect(derived.safeParse(value).success).toBe(false),
);

test("the reference gets each field's description, and the words that this release knows", () => {
  expect(z.toJSONSchema(derived).properties).toMatchObject({
    stage: { type: "string", description: "Stage of the rollout. Known values: `Idle`, `Promoting`." },
    since: { type: "string", description: "Its start." },
  });
});
