import { expect, test } from "vitest";
import { affinityToAnyOf, combinePlacements } from "./placement.ts";

test("a template's alternatives cannot widen the operator's", () => {
  const given = {
    affinity: affinityToAnyOf([{ disk: "ssd" }, { region: "us" }]),
    nodeSelector: { zone: "b", os: "x" },
  };
  const own = { affinity: affinityToAnyOf([{ region: "eu" }, { region: "uk" }]), nodeSelector: { zone: "a" } };
  const { affinity, nodeSelector } = combinePlacements([given, own]);
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const demands = terms?.map(({ matchExpressions = [] }) => matchExpressions.map(({ values }) => values).join(" "));
  expect(demands).toEqual(["ssd eu", "us eu", "ssd uk", "us uk"]);
  expect(nodeSelector).toEqual({ zone: "a", os: "x" });
});

test("preferences and tolerations add up", () => {
  const preferring = (...weights: readonly number[]) => ({
    nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: weights.map((weight) => ({ weight })) },
  });
  const combined = combinePlacements([
    { affinity: preferring(1), tolerations: [{ key: "a" }] },
    { affinity: preferring(100), tolerations: [{ key: "a" }, { key: "b" }] },
  ]);
  expect(combined).toMatchObject({ affinity: preferring(1, 100), tolerations: [{ key: "a" }, { key: "b" }] });
});
