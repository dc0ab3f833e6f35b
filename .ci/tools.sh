# Installs what the checks need, for .ci/run and scripts/slow. The caller defines `give_up MESSAGE`, which must exit.
tools="${XDG_CACHE_HOME:-$HOME/.cache}/kafka-trial/tools"
PATH="$PATH:/usr/sbin:$tools/bin"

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

# use_node VERSION: installs this version of Node from the npm registry, and runs all further commands with it.
use_node() {
  package=$(node -p '`node-${process.platform}-${process.arch}`')
  binaries="$tools/node-$1/node_modules/$package/bin"
  [ -x "$binaries/node" ] || npm install --silent --no-save --no-audit --prefix "$tools/node-$1" "$package@$1" ||
    give_up "Node $1 could not be installed"
  PATH="$binaries:$PATH"
}

need_node24() { use_node 24.24.0; }
need_redis() { need redis-server redis-server; }
need_mysql() { need mariadbd mariadb-server-core; }
need_go() { need go golang-go; }
need_curl() { need curl curl; }
need_kcat() { need kcat kcat; }
need_openssl() { need openssl openssl; }

need_browsers() {
  # Debian's shell opens a page in a third of the time that the whole browser needs.
  command -v chromium-headless-shell > /dev/null || install_packages chromium-headless-shell || need chromium chromium
  need firefox firefox-esr
}

need_wine() {
  need wine wine wine64
  need ld binutils
}

# Nothing is installed for a check that downloads its own packages.
need_registry() { :; }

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

# Lets npm compile Confluent's add-on for Node instead of downloading it from GitHub, so that a check needs only
# package registries. Debian's librdkafka is too old for the add-on.
need_librdkafka() {
  need g++ g++
  need make make
  need_python
  prefix="$tools/librdkafka"
  [ -e "$prefix/lib/librdkafka.so" ] || micromamba create -qy -p "$prefix" -c conda-forge librdkafka=2.14.1 > /dev/null ||
    give_up 'librdkafka could not be installed; micromamba fetches it'
  npm_config_nodedir=$(node -p 'path.resolve(process.execPath, "../..")')
  export npm_config_nodedir npm_config_build_from_source=true BUILD_LIBRDKAFKA=0
  export CXXFLAGS="-I$prefix/include/librdkafka" LDFLAGS="-L$prefix/lib -Wl,-rpath,$prefix/lib"
}
