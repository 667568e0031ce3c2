import { useMemo, useSyncExternalStore } from "react";
import { connecting, type LiveState } from "./live.js";
import type { Query } from "./query.js";

/**
 * Follows a query while the component is mounted. The query may be created in each render, but its client must
 * stay the same. With `null`, the hook follows nothing.
 */
export function useLive<T>(query: Query<T> | null | undefined): LiveState<T> {
  // biome-ignore lint/correctness/useExhaustiveDependencies: equal queries are different objects
  const store = useMemo(
    () => ({
      subscribe: (onChange: () => void) => query?.subscribe(onChange) ?? (() => {}),
      get: () => query?.state ?? connecting,
    }),
    [query?.live, query?.id],
  );
  return useSyncExternalStore(store.subscribe, store.get, () => connecting);
}
