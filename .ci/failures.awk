# Prints the failed tests of a log, each with its error. It knows the output of Go and Node.js; of other logs, it prints the end.

function show(line) {
  if (++shown <= 40) print substr(line, 1, 300)
}

# Go does not mark errors among a test's messages. The error is usually the last one, or else a dump of logs follows it.
function showMessages(test, i, j, n) {
  n = count[test]
  for (i = 1; i <= n; i++) {
    if (i == 6 && n > 10) show("    ...")
    if (i > 5 && i <= n - 5) continue
    show("    " message[test, i])
    for (j = 1; j <= details[test, i]; j++) show("      " detail[test, i, j])
  }
}

# showEnd prints the last lines that were read, up to 15, after a given one.
function showEnd(after, i) {
  for (i = NR - 14; i <= NR; i++) if (i > after) show(last[i % 15])
}

function endPackage(i) {
  for (i = 1; i <= failures; i++) {
    show("--- FAIL: " failed[i])
    showMessages(failed[i])
  }
  failures = 0
  split("", count)
}

{
  last[NR % 15] = $0
  text = $0
  sub(/^[ \t]+/, "", text)
}

# This summary may be part of a longer log.
/^=== failures/ { exit }

following > 0 {
  if (text == "") next
  following = /^(FAIL|ok )/ ? 0 : following - 1
  if (following > 0) {
    show($0)
    next
  }
}

# With -v, messages precede the result of their test.
/^=== (RUN|CONT|NAME) / || text ~ /^--- (PASS|SKIP|FAIL): / {
  test = $3
  if ($2 == "FAIL:") failed[++failures] = test
  next
}

/^ / && text ~ /^[^ :]+\.go:[0-9]+: / {
  message[test, ++count[test]] = text
  details[test, count[test]] = 0
  next
}

/^        / && count[test] > 0 {
  key = test SUBSEP count[test]
  # A test script logs all its steps as one message, and marks the one that failed.
  if (text ~ /^FAIL: /) {
    details[key] = 0
    if (stepError != "") detail[key, ++details[key]] = stepError
  }
  if (text ~ /^(>|FAIL:) /) stepError = ""
  if (last[(NR - 1) % 15] ~ /^ +\[stderr\]$/) stepError = text
  if (details[key] < 4) detail[key, ++details[key]] = text
}

/^(ok  |FAIL)\t/ {
  endPackage()
  if ($1 == "FAIL" && shown == shownBefore) showEnd(packageStart)
  else if ($1 == "FAIL") show($0)
  shownBefore = shown
  packageStart = NR
}

/^(panic: |fatal error: |WARNING: DATA RACE|goleak: |got:$)/ || text ~ /^not ok / {
  endPackage()
  show($0)
  following = 14
}

# Errors of the compiler and of linters.
/^[^ \t:]+\.[a-z]+:[0-9]+:[0-9]+: / || /^run [0-9]+ of [0-9]+ failed/ { show($0) }

END {
  endPackage()
  if (shown > 40) print "... and " shown - 40 " more lines"
  if (shown == 0) showEnd(0)
}
