import { useMemo, useSyncExternalStore } from "react";
import { connecting } from "./live.js";
/**
 * Follows a query while the component is mounted. The query may be created in each render, but its client must
 * stay the same. With `null`, the hook follows nothing.
 */
export function useLive(query) {
    // biome-ignore lint/correctness/useExhaustiveDependencies: equal queries are different objects
    const store = useMemo(() => ({
        subscribe: (onChange) => query?.subscribe(onChange) ?? (() => { }),
        get: () => query?.state ?? connecting,
    }), [query?.live, query?.id]);
    return useSyncExternalStore(store.subscribe, store.get, () => connecting);
}
