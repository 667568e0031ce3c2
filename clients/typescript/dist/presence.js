import { decode, encode } from "./convert.js";
import { validated } from "./error.js";
import { absent } from "./membership.js";
/** A client's presence in one actor. Creating one sends nothing, and all of one actor share one membership. */
export class Presence {
    session;
    actor;
    request;
    #types;
    constructor(
    /** What the actors of its client share. */
    session, 
    /** The actor's names, and the request of the join, in JSON. */
    actor, request, types) {
        this.session = session;
        this.actor = actor;
        this.request = request;
        this.#types = types;
    }
    /** The current state of the membership. */
    get state() {
        return this.session.memberships.byActor.get(this.actor)?.state ?? absent;
    }
    /** Keeps the client in the actor, until each join's returned function is called. Without a listener, errors go to the console. */
    join(listener = ({ error }) => error && console.error(error)) {
        return this.session.memberships.of(this.actor).join(this.request, (state) => listener(state));
    }
    /** Sends a message to the members, or drops it while not connected. Above 100 per second, only the newest of each name is sent. */
    broadcast(name, ...[data]) {
        const text = validated(() => encode(this.session.api, this.#types?.[name]?.[0], data));
        this.session.memberships.byActor.get(this.actor)?.broadcast(name, text);
    }
    /** Calls a listener with the broadcasts of a name, including this client's, until the returned function is called. It does not join. */
    listen(name, listener) {
        return this.session.memberships.of(this.actor).listen(({ name: got, data, client, caller }) => {
            if (got === name)
                listener(decode(this.session.api, this.#types?.[name]?.[0], data), { client, caller });
        });
    }
}
