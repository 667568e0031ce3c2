# What all clients and workers must do. conformance_test.go runs each case in each language.

# A mock answers the attempts of one command, in this order. A response with a code is a node's. Go's client has its own
# protocol, and skips the cases with other responses. A browser may send a request twice, so few refusals are final there.
# fate is the answer to a client that asks for the outcome.
outcomes:
  - name: refused each time
    responses: [{status: 503, code: unavailable}, {status: 429, code: overloaded}, {status: 403, code: forbidden}]
    outcome: not_run
    browser: unknown
  - {name: handler failed, responses: [{status: 500, code: failed}], outcome: not_run, browser: unknown}
  - {name: handler failed once, responses: [{status: 500, code: failed, fate: fenced}], outcome: not_run}
  - {name: invalid, responses: [{status: 400, code: invalid, fate: fenced}], outcome: not_run}
  - {name: invalid copy, responses: [{status: 400, code: invalid, fate: committed}], outcome: not_run, browser: unknown}
  - {name: lost then answered, responses: [{break: before}, {status: 200, code: ok}], outcome: ok}
  - {name: lost then fenced, responses: [{break: before}, {status: 409, code: fenced}], outcome: not_run}
  - {name: lost then rejected, responses: [{break: before}, {status: 422, code: rejected}], outcome: rejected}
  - {name: lost then forbidden, responses: [{break: before}, {status: 403, code: forbidden}], outcome: unknown}
  - {name: lost then unauthenticated, responses: [{break: before}, {status: 401, code: unauthenticated}], outcome: unknown}
  - {name: lost then invalid, responses: [{break: before}, {status: 400, code: invalid}], outcome: unknown}
  - {name: lost then not found, responses: [{break: before}, {status: 404, code: not_found}], outcome: unknown}
  - {name: lost then expired, responses: [{break: before}, {status: 409, code: session_expired}], outcome: unknown}
  - {name: cut off then answered, responses: [{break: within}, {status: 200, code: ok}], outcome: ok}
  - {name: cut off then failed, responses: [{break: within}, {status: 500, code: failed}], outcome: unknown}
  - {name: unknown then forbidden, responses: [{status: 504, code: outcome_unknown}, {status: 403, code: forbidden}], outcome: unknown}
  - {name: reply missing, responses: [{status: 504, code: outcome_unknown, committed: true}], outcome: committed}
  - {name: bug in the node, responses: [{status: 500, code: internal}], outcome: unknown}
  - {name: page of a proxy, responses: [{status: 200}], outcome: unknown}
  - {name: JSON of a proxy, responses: [{status: 200, body: '{"status": "maintenance"}'}], outcome: unknown}
  - {name: queue of a gateway, responses: [{status: 202, body: '{}'}], outcome: unknown}
  - name: error of a proxy
    responses: [{status: 502}, {status: 503, code: unavailable}, {status: 403, code: forbidden}]
    outcome: unknown
  - {name: node asks for a pause, responses: [{status: 429, code: overloaded, wait: 1s}, {status: 200, code: ok}], outcome: ok}
  - {name: proxy asks for a pause, responses: [&seconds {status: 429, wait: 1s}, {status: 200, code: ok}], outcome: ok}
  - {name: proxy names a date, responses: [&date {status: 503, wait: 1s, date: true}, {status: 200, code: ok}], outcome: ok}

# A client with the first few nodes makes calls without a pause, while these nodes stop and start in turn. Then it closes;
# TypeScript aborts its calls instead. Each outcome must be true. With another node left, only closing may fail a call.
shutdowns:
  - {name: the client closes, nodes: 3, stops: 0, timeout: 2m}
  - {name: its nodes stop in turn, nodes: 2, stops: 2, timeout: 2m}
  - {name: its only node stops, nodes: 1, stops: 1, timeout: 400ms}

# A gateway gives each of these responses to a task's first attempt.
gateways: [*seconds, *date]

# Each driver has a value of each name. A client sends it, and a worker returns it. It must arrive in one of the forms
# in stored. If there is none, the command must not run, and the task must fail without a retry.
values:
  - {name: extreme integers, stored: ['{"plainInt64": "-9223372036854775808", "plainUint64": "18446744073709551615"}']}
  - {name: floats that are not finite, stored: ['{"plainDouble": "NaN", "repeatedFloat": ["Infinity", "-Infinity"]}']}
  - {name: negative zero, stored: ['{"optionalDouble": -0.0}']}
  - {name: unusual text, stored: ['{"plainString": "\u0000\n\u2028<é😀"}']}
  - {name: optional zero, stored: ['{"optionalInt32": 0}']}
  - {name: buffer, stored: ['{"plainBytes": "AP8+"}']}
  - {name: part of a buffer, stored: ['{"plainBytes": "/w=="}']}
  - {name: map type, stored: ['{"toInt32": {"a": 1}, "fromInt64": {"7": {"number": "8"}}}']}
  - {name: set, stored: ['{"repeatedString": ["a"]}'], except: [Go]}
  - {name: array of numbers, stored: ['{"repeatedFloat": [0.5], "repeatedInt32": [1, 2]}'], except: [Go]}
  - {name: keys of a map, stored: ['{"repeatedString": ["a"]}'], except: [Go, TypeScript]}
  - {name: member of an enum, stored: ['{"plainEnum": "COLOR_RED"}'], except: [Go, TypeScript]}
  - {name: instance with getters, stored: ['{"plainInt32": 1, "plainString": "a"}'], except: [Go, Python]}
  - {name: instance with toJSON, stored: ['{"plainInt32": 1}'], except: [Go, Python]}
  - {name: UUID, stored: ['{"plainString": "00000000-0000-0000-0000-000000000001"}'], except: [Go, TypeScript]}
  - name: time
    stored: ['{"plainString": "2027-01-02T15:04:05Z"}', '{"plainString": "2027-01-02T15:04:05.000Z"}']
    except: [Go]
  - {name: invalid time, except: [Go]}
  - {name: invalid text}
  - {name: NaN as an integer, except: [Go]}
  - {name: NaN as text, except: [Go]}
  - {name: inexact integer, except: [Go]}
  - {name: text as bytes, except: [Go]}
  - {name: text as bytes under the proto name, except: [Go]}
  - {name: bytes as text, except: [Go]}
  - {name: buffer of Node.js as text, except: [Go, Python]}
  - {name: member of another enum, except: [Go, TypeScript]}
  - {name: equal keys, except: [Go]}
  - {name: inexact key, except: [Go]}
  - {name: pending message, except: [Go]}
  - {name: too large, request: true}

# There are 130 books, b000 to b129. Book i has the number 129 - i, and as its text the UUID that ends in i modulo 10. In a filter,
# "$1000" stands for that many UUIDs, from the one that ends in 8 on. A client reads one page, or with "all" the whole list.
# keys has the first and the last key, and count the number of actors that it gets. The code of an error is invalid by default.
lists:
  - {name: default page, keys: [b000, b099], count: 100, more: true}
  - {name: range of keys, options: {first: b010, last: b012}, keys: [b010, b012], count: 3}
  - {name: range backward, options: {first: b010, last: b012, descending: true}, keys: [b012, b010], count: 3}
  - {name: order, options: {orderBy: number, limit: 2, states: true}, keys: [b129, b128], count: 2, more: true}
  - {name: third page, options: {orderBy: number, offset: 4, limit: 2, total: true}, keys: [b125, b124], count: 2, more: true, total: 130}
  - {name: total after a cursor, options: {prefix: b1, after: b127, total: true}, keys: [b128, b129], count: 2, total: 30}
  - {name: offset beyond the end, options: {offset: 130, total: true}, total: 130}
  - {name: total of nothing, options: {prefix: c, total: true}, total: 0}
  - {name: offset of all pages, all: true, options: {offset: 5}, keys: [b005, b129], count: 125}
  - {name: order of all pages, all: true, options: {orderBy: number, offset: 5}, keys: [b124, b000], count: 125}
  - {name: many values, options: {where: text in ($1000), orderBy: number, total: true}, keys: [b129, b008], count: 26, total: 26}
  - {name: too many values, options: {where: text in ($1001)}, error: more than 1000 values}
  - {name: long filter, options: {where: text in ($1250)}, error: the filter has}
  - {name: very long filter, options: {where: text in ($3000)}, error: the filter and options take, except: [Go]}
  - {name: order without an index, options: {orderBy: "number,text"}, error: no index fits the order, code: not_found}
  - {name: offset and cursor, options: {offset: 1, after: b001}, error: an offset cannot be combined}
  - {name: negative offset, options: {offset: -1}, error: offset}

# Each attempt of a task fails as its order says. The task has three attempts.
failures:
  - {order: error, attempts: 3, code: failed}
  - {order: error without text, attempts: 3, code: failed}
  - {order: permanent, attempts: 1, code: failed}
  - {order: long message, attempts: 1, code: failed}
  - {order: rejection, attempts: 1, code: declined}
  - {order: rejection among errors, attempts: 1, code: declined}
  - {order: numeric code, attempts: 1, code: "402"}
