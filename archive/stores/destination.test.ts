import { expect, test } from "vitest";
import { destinationSchema } from "./destination.ts";

test("a prefix cannot lead out of its bucket", () => {
  const allows = (prefix: string) =>
    destinationSchema.safeParse({ s3: { bucket: "ours", prefix, credentials: "keys" } }).success;
  expect(["v1.2/", "../theirs/", "a/../../theirs/"].map(allows)).toEqual([true, false, false]);
});
