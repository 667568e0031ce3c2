import { type LiveState } from "./live.js";
import type { Query } from "./query.js";
/**
 * Follows a query while the component is mounted. The query may be created in each render, but its client must
 * stay the same. With `null`, the hook follows nothing.
 */
export declare function useLive<T>(query: Query<T> | null | undefined): LiveState<T>;
