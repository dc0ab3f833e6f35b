# Times the steps of .ci/run, and counts their results.
set -u
# With this variable, Vitest refuses `it.only` and writes no snapshots.
export CI=true
passed=0
failed=0
began=$(date +%s)
# A long log is often cut, so what has failed is named again at its end.
failure_list=$(mktemp)

# print_times START NAME: prints the time since START, and the processor time of the ended children of this shell.
print_times() {
  # In a pipeline, `times` would run in a new shell without children.
  used=$(mktemp)
  times > "$used"
  seconds=$(awk -F '[ms]' 'NR == 2 { printf "%.0f", ($1 + $3) * 60 + $2 + $4 }' "$used")
  rm "$used"
  echo "-- $(($(date +%s) - $1)) s, $seconds processor s: $2"
}

finish() {
  print_times "$began" 'all steps'
  cat "$failure_list"
  [ -n "${in_background:-}" ] || rm -f "$failure_list"
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ]
  exit
}

give_up() {
  echo "FAILED: $*"
  failed=$((failed + 1))
  finish
}

# The body is a subshell, so that only this command is counted.
timed() (
  echo "== $*"
  start=$(date +%s)
  "$@"
  code=$?
  print_times "$start" "$*"
  exit "$code"
)

# run SCRIPT [FLAG...]: runs a script of package.json, and counts it as one test.
run() {
  script=$1
  shift
  if timed npm run --silent "$script" -- "$@"; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    echo "FAILED: $script $*" | tee -a "$failure_list"
  fi
}

# tests SCRIPT: runs a script of vitest, and counts each of its tests.
tests() {
  results=$(mktemp)
  timed npm run "$1" -- --reporter=json --outputFile.json="$results"
  status=$?
  count() { node -p "String(JSON.parse(fs.readFileSync(0, 'utf8')).$1)" < "$results" 2> /dev/null || echo 0; }
  failures=$(count numFailedTests)
  passed=$((passed + $(count numPassedTests)))
  node -e 'for (const { name, assertionResults } of JSON.parse(fs.readFileSync(0, "utf8")).testResults)
    for (const { status, title, failureMessages } of assertionResults)
      if (status === "failed")
        console.log(`FAILED: ${path.relative(".", name)}: ${title}\n  ${String(failureMessages[0]).slice(0, 1000)}`)
  ' < "$results" >> "$failure_list" 2> /dev/null
  rm -f "$results"
  # The build fails without any failed test.
  if [ "$status" -ne 0 ] && [ "$failures" -eq 0 ]; then failures=1; fi
  failed=$((failed + failures))
}

# together FIRST SECOND: runs two functions at the same time, and prints the output of the second afterwards.
together() {
  folder=$(mktemp -d)
  (
    passed=0 failed=0 in_background=1
    "$2"
    echo "$passed $failed" > "$folder/counts"
  ) > "$folder/output" 2>&1 &
  # A background job ignores Ctrl-C, and would go on to its next check.
  trap "kill $!; exit 130" INT TERM
  "$1"
  wait
  trap - INT TERM
  cat "$folder/output"
  read -r second_passed second_failed < "$folder/counts" || give_up "$2 has not ended in order"
  passed=$((passed + second_passed))
  failed=$((failed + second_failed))
  rm -r "$folder"
}
