# What .ci/run and .ci/nightly share: installing tools, timing checks, and counting their results.
set -u
# With this variable, Vitest refuses `it.only` and writes no snapshots.
export CI=true
passed=0
failed=0
tools="${XDG_CACHE_HOME:-$HOME/.cache}/kafka-trial/tools"
PATH="$PATH:/usr/sbin:$tools/bin"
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

# check NAME [FLAG...]: runs a check of the project e2e.
check() {
  run test:e2e "$@"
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

# Only root and GitHub's runners install packages. On a developer's machine, the check names what is missing.
install_packages() {
  [ "$(id -u)" -eq 0 ] || [ -n "${GITHUB_ACTIONS:-}" ] || return
  ${GITHUB_ACTIONS:+sudo} sh -c "apt-get update -qq && apt-get install -y -qq $*" > /dev/null
}

# need PROGRAM PACKAGE...
need() {
  program=$1
  shift
  command -v "$program" > /dev/null || install_packages "$@"
  command -v "$program" > /dev/null || give_up "the program $program is missing; Debian has it in: $*"
}

# The long and the nightly tests share their files, so they get the same tools.
need_test_tools() {
  need_java
  need_python
  need_mongodb
  need_postgres
  need redis-server redis-server
  need mariadbd mariadb-server-core
}

# use_node VERSION: installs this version of Node from the npm registry, and runs all further commands with it.
use_node() {
  package=$(node -p '`node-${process.platform}-${process.arch}`')
  binaries="$tools/node-$1/node_modules/$package/bin"
  [ -x "$binaries/node" ] || npm install --silent --no-save --no-audit --prefix "$tools/node-$1" "$package@$1" ||
    give_up "Node $1 could not be installed"
  PATH="$binaries:$PATH"
}

need_java() {
  need javac default-jdk-headless
  need mvn maven
}

need_python() {
  python3 -c 'import ensurepip' 2> /dev/null || install_packages python3-venv || give_up 'Python 3 with venv is missing'
}

need_namespaces() {
  need ip iproute2
  need nft nftables
}

# Debian keeps the server in a folder for each version, where trials find it.
need_postgres() {
  has_postgres || install_packages postgresql
  has_postgres || give_up 'the server of PostgreSQL is missing; Debian has it in: postgresql'
}

has_postgres() {
  command -v postgres > /dev/null || ls /usr/lib/postgresql/*/bin/postgres > /dev/null 2>&1
}

# Debian has no MongoDB. Only its server is put on the PATH, since its environment has other programs too.
need_mongodb() {
  command -v mongod > /dev/null && return
  micromamba create -qy -p "$tools/mongodb" -c conda-forge mongodb=8.3.7 > /dev/null ||
    give_up 'the program mongod is missing; install MongoDB, or micromamba to fetch it'
  mkdir -p "$tools/bin" && ln -sf "$tools/mongodb/bin/mongod" "$tools/bin/"
}

# with_librdkafka COMMAND...: while the command runs, npm compiles Confluent's add-on for Node instead of downloading it
# from GitHub, so that the check needs only package registries. Debian's librdkafka is too old for the add-on.
with_librdkafka() {
  need g++ g++
  need make make
  need_python
  prefix="$tools/librdkafka"
  [ -e "$prefix/lib/librdkafka.so" ] || micromamba create -qy -p "$prefix" -c conda-forge librdkafka=2.14.1 > /dev/null ||
    give_up 'librdkafka could not be installed; micromamba fetches it'
  npm_config_nodedir=$(node -p 'path.resolve(process.execPath, "../..")')
  export npm_config_nodedir npm_config_build_from_source=true BUILD_LIBRDKAFKA=0
  export CXXFLAGS="-I$prefix/include/librdkafka" LDFLAGS="-L$prefix/lib -Wl,-rpath,$prefix/lib"
  "$@"
  unset npm_config_nodedir npm_config_build_from_source BUILD_LIBRDKAFKA CXXFLAGS LDFLAGS
}
