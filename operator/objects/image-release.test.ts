import { expect, test } from "vitest";
import { releaseOf, repositoryOf } from "./image-release.ts";

const digest = `sha256:${"ab".repeat(32)}`;

test.each([
  ["swarm:1.2.0", "1.2.0"],
  [`host:5000/swarm:1.2.0@${digest}`, "1.2.0"],
  [`host:5000/swarm@${digest}`, "abababababab"],
  [digest, "abababababab"],
  ["host:5000/swarm", "latest"],
])("%s is release %s", (image, release) => {
  expect(releaseOf(image)).toBe(release);
});

test.each([
  ["host:5000/swarm", "host:5000/swarm"],
  [`host:5000/swarm:1.2.0@${digest}`, "host:5000/swarm"],
  ["swarm:5000/other:1", "swarm:5000/other"],
])("%s is from %s", (image, repository) => {
  expect(repositoryOf(image)).toBe(repository);
});
