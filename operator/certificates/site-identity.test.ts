import { expect, test } from "vitest";
import { createAuthority, openAuthority } from "./authority.ts";
import { siteAuthorities } from "./site-identity.ts";

const onDay = (day: number) => ({ subject: "CN=authority", validMs: 3_650 * 86_400_000, now: () => day * 86_400_000 });

test("a published authority outlasts the operator's restarts for half of its life", async () => {
  const { certificate, key } = await createAuthority(onDay(1));
  const published = siteAuthorities({ ca: certificate });
  const after = async (day: number) =>
    siteAuthorities({ ca: (await openAuthority(key, onDay(day)))?.certificate }, published);
  expect(await after(400)).toEqual(published);
  expect(await after(2_000)).not.toEqual(published);
  expect(siteAuthorities({}, published)).toEqual(published);
});

test("a bundle is published with the issuing authority first, and a removed authority goes", async () => {
  const all = await Promise.all([1, 2, 3, 4].map((day) => createAuthority(onDay(day))));
  const { certificate: cert } = await all[3]!.issue({ subject: "CN=operator", validMs: 1 });
  const during = siteAuthorities({ cert, ca: all.map(({ certificate }) => certificate).join("\n") });
  expect(during).toHaveLength(3);
  expect(siteAuthorities({ cert, ca: all[3]!.certificate }, during)).toEqual([during[0]]);
});
