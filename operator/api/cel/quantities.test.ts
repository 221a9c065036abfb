import { expect, test } from "vitest";
import { compareQuantities, toMillionths } from "./quantities.ts";

test("quantities compare as Kubernetes compares them", () => {
  expect(toMillionths("500m")).toBe(500_000n);
  expect(toMillionths("1.001m")).toBe(1_001n);
  expect(toMillionths("0.001Ki")).toBe(1_024_000n);
  expect(["1e3", "0.0001", "-1", "", "1Pi", "1234567Gi"].map(toMillionths)).toEqual(Array(6).fill(undefined));
  expect(compareQuantities("1Gi", "1G")).toBe(1);
  expect(compareQuantities("1000Mi", "1Gi")).toBe(-1);
  expect(compareQuantities(2, "2000m")).toBe(0);
});
