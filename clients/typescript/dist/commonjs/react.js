"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.useLive = useLive;
const react_1 = require("react");
const live_js_1 = require("./live.js");
/**
 * Follows a query while the component is mounted. The query may be created in each render, but its client must
 * stay the same. With `null`, the hook follows nothing.
 */
function useLive(query) {
    // biome-ignore lint/correctness/useExhaustiveDependencies: equal queries are different objects
    const store = (0, react_1.useMemo)(() => ({
        subscribe: (onChange) => query?.subscribe(onChange) ?? (() => { }),
        get: () => query?.state ?? live_js_1.connecting,
    }), [query?.live, query?.id]);
    return (0, react_1.useSyncExternalStore)(store.subscribe, store.get, () => live_js_1.connecting);
}
