// Tests the time axis of a run's timeline.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const { outputFiles } = await build({ entryPoints: [fileURLToPath(new URL("../src/workflows/axis.ts", import.meta.url))], format: "esm", write: false });
const { axisOf, instant } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);

const day = 86_400_000;
const timesOf = (lengths) => lengths.reduce((times, ms) => [...times, times.at(-1) + ms], [Date.UTC(2026, 0, 1)]);
const shares = (axis) => axis.stretches.map((s) => s.to - s.from);

test("a millisecond is visible beside days, and longer stretches look longer", () => {
  const axis = axisOf(timesOf([1, 800, 3 * day, 2]), false);
  const [ms, second, days, twoMs] = shares(axis);
  assert.ok(ms >= 0.019, `a millisecond has ${ms} of the axis`);
  assert.ok(Math.abs(twoMs - 2 * ms) < 1e-9, "short stretches are to scale");
  assert.ok(twoMs < second && second < days);
  assert.deepEqual(axis.stretches.map((s) => s.shortened), [false, true, true, false]);
});

test("similar stretches, and all of a linear axis, are to scale", () => {
  for (const [lengths, linear] of [[[100, 300, 600], false], [[1, 999], true]]) {
    const axis = axisOf(timesOf(lengths), linear);
    assert.deepEqual(shares(axis).map((share) => Math.round(1000 * share)), lengths);
    assert.ok(axis.stretches.every((s) => !s.shortened));
  }
});

test("a wait and a thousand short steps share the axis", () => {
  const wait = shares(axisOf(timesOf([30 * day, ...Array(1000).fill(1)]), false))[0];
  assert.ok(wait > 0.1 && wait < 0.7, `the wait has ${wait} of the axis`);
});

test("an axis may have no length", () => {
  assert.equal(axisOf([5, 5], false).place(5), 0);
  assert.deepEqual(axisOf([], false).stretches, []);
});

test("times keep their microseconds", () => {
  assert.equal(instant("1970-01-01T00:00:01.002500Z"), 1002.5);
  assert.equal(instant("1970-01-01T00:00:01Z"), 1000);
});
