# xcatha: build, install, test. `make help` lists the targets.

PREFIX      ?= /usr
DESTDIR     ?=
# bun: one self-contained executable (x86-64, aarch64). node: a single-file script for Node 26 or later, for the other architectures.
RUNTIME     ?= bun
# The path of Node in a RUNTIME=node build. It must be absolute, because Pacemaker runs agents with a minimal PATH.
INTERPRETER ?= /usr/bin/node

BIN       := node_modules/.bin
# $(BIN)/tsc may be that of TypeScript 6, whose parser some tests use.
TSC       := node_modules/typescript/bin/tsc
SOURCES   := $(shell find xcatha.ts agents lib packaging -name '*.ts')
PERL_FILES := $(shell find lib -name '*.p[lm]')
TESTS     := $(shell find test -name '*.ts')
PROGRAM   := build/$(RUNTIME)/xcatha
NOTICES   := build/$(RUNTIME)/THIRD-PARTY-NOTICES
# The generated manual pages, bash completion and crmsh wizard.
DOCUMENTS := build/share/.stamp

# Manual pages and packages carry the date of the last commit, so that builds are reproducible.
SOURCE_DATE_EPOCH ?= $(shell git log -1 --format=%ct 2>/dev/null || stat -c %Y CHANGELOG.md)
export SOURCE_DATE_EPOCH

libexec   := $(DESTDIR)$(PREFIX)/lib/xcatha
agentsdir := $(DESTDIR)$(PREFIX)/lib/ocf/resource.d/xcat
sbindir   := $(DESTDIR)$(PREFIX)/sbin
datadir   := $(DESTDIR)$(PREFIX)/share/xcatha
sharedir  := $(DESTDIR)$(PREFIX)/share
unitsdir  := $(DESTDIR)$(PREFIX)/lib/systemd/system
firewall  := $(DESTDIR)$(PREFIX)/lib/firewalld/services/xcatha.xml
nmscript  := $(DESTDIR)$(PREFIX)/lib/NetworkManager/dispatcher.d/90-xcatha
docdir    := $(sharedir)/doc/xcatha

AGENTS   := xcat-vip xcat-shareddata xcat-db xcat-services
COMMANDS := xcatha-setup xcatha-failover
FENCING  := fence_xcatha
UNITS    := xcatha-disk.service xcatha-tidy.service xcatha-carry.path xcatha-carry@.path xcatha-carry.service \
            xcatha-retry.timer xcatha-retry.service xcatha-compare.timer xcatha-compare.service xcatha-answer.path xcatha-answer.service \
            xcatha-ssh.socket xcatha-ssh@.service \
            xcatha-tftp.service xcatha-clients.service xcatha-flush.service xcatha-nightly-backup.timer xcatha-nightly-backup.service
PAGES    := README.md CONTRIBUTING.md LICENSE CHANGELOG.md

# Only recipes that run Node check its version, so that installing a finished build works without Node in root's PATH.
CHECK_NODE := sh packaging/packages/check-node.sh
CHECK_CPU := sh packaging/packages/check-cpu.sh
# Append this to a command that runs Bun. If the command fails on an unsupported processor, it says so.
OR_EXPLAIN := || { $(CHECK_CPU); exit 1; }

.DEFAULT_GOAL := build
.DELETE_ON_ERROR:
.PHONY: help build runnable install uninstall deb rpm npm-tree lint format reference unit test test-ci test-all test-kernel test-versions test-xcat-names sweep demo bench campaign campaign-report clean xcat-double

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: $(PROGRAM) $(NOTICES) $(DOCUMENTS) ## compile the executable (RUNTIME=bun or RUNTIME=node)

# --splitting lets each agent load only the code that it uses; a single bundle makes a monitor a sixth slower.
# --compile-jit-policy delays JIT compilation, which does not pay off in a short-lived process.
# --no-compile-autoload-* keeps the executable from reading .env and bunfig.toml in the current directory.
build/bun/xcatha: build/js/.stamp bunfig.toml
	@mkdir -p $(@D)
	$(BIN)/bun build --compile --bytecode --format=esm --splitting --compile-jit-policy=100 \
	    --no-compile-autoload-dotenv --no-compile-autoload-bunfig xcatha.ts --outfile $@ $(OR_EXPLAIN)

# The script gets its own package.json. Otherwise one in a parent directory could make Node load it as an ES module.
build/node/xcatha: build/js/.stamp
	@mkdir -p $(@D)
	$(BIN)/bun build --target=node --format=cjs --banner='#!$(INTERPRETER)' build/js/xcatha.js --outfile $@ $(OR_EXPLAIN)
	printf '{ "type": "commonjs" }\n' > $(@D)/package.json
	chmod 755 $@

# Verifies before an installation that the program runs on this machine. If it did not, every monitor and stop would fail.
runnable: build
ifeq ($(RUNTIME),node)
	@$(CHECK_NODE) "$$(sed -n '1s/^#!//p' $(PROGRAM))"
else
	@$(CHECK_CPU)
endif
	@$(PROGRAM) --version >/dev/null || { \
	    echo "xcatha: $(PROGRAM) does not run on this machine, so nothing was installed; see RUNTIME=node in docs/packaging.md" >&2; exit 1; }

# The program is replaced atomically, because a monitor that ran a half-written file would cause a failover.
install: build $(if $(DESTDIR),,runnable) ## install below DESTDIR and PREFIX
	install -d $(libexec) $(agentsdir) $(sbindir) $(datadir)/crm-templates $(docdir)/docs
	install -m 755 $(PROGRAM) $(libexec)/xcatha.new
	mv -f $(libexec)/xcatha.new $(libexec)/xcatha
	for agent in $(AGENTS); do ln -sfn ../../../xcatha/xcatha $(agentsdir)/$$agent; done
	for command in $(COMMANDS) $(FENCING); do ln -sfn ../lib/xcatha/xcatha $(sbindir)/$$command; done
	install -d $(unitsdir)/sysinit.target.wants $(unitsdir)/basic.target.wants $(unitsdir)/pacemaker.service.wants
	for unit in $(UNITS); do sed 's,@PREFIX@,$(PREFIX),' packaging/units/$$unit > $(unitsdir)/$$unit && chmod 644 $(unitsdir)/$$unit || exit; done
	ln -sfn ../xcatha-disk.service $(unitsdir)/sysinit.target.wants/xcatha-disk.service
	ln -sfn ../xcatha-tidy.service $(unitsdir)/basic.target.wants/xcatha-tidy.service
	for timer in $(filter %.timer,$(UNITS)); do ln -sfn ../$$timer $(unitsdir)/pacemaker.service.wants/$$timer; done
	install -m 644 crm-templates/* $(datadir)/crm-templates
	install -m 755 packaging/monitoring/mail-alert $(datadir)
	install -m 644 packaging/monitoring/xcatha.rules.yml packaging/monitoring/rsyslog.conf packaging/packages/remove-disk-guard.sh $(datadir)
	install -D -m 644 packaging/firewalld/xcatha.xml $(firewall)
	install -d $(dir $(nmscript))
	sed 's,@PREFIX@,$(PREFIX),' packaging/networkmanager/90-xcatha > $(nmscript) && chmod 755 $(nmscript)
	install -m 644 $(PAGES) $(NOTICES) $(docdir)
	install -m 644 docs/*.md docs/*.svg $(docdir)/docs
	cd docs && find ansible guide -type f -exec install -D -m 644 {} $(abspath $(docdir))/docs/{} \;
	cd build/share && find * -type f -exec install -D -m 644 {} $(abspath $(sharedir))/{} \;

uninstall: ## remove the installed files
	@if [ -z "$(DESTDIR)" ] && [ -e /var/lib/xcatha/set.json ]; then \
	    echo "this node is set up: run xcatha-setup remove first (or move /var/lib/xcatha/set.json away)" >&2; exit 1; fi
	[ -n "$(DESTDIR)" ] || sh packaging/packages/remove-disk-guard.sh
	rm -f $(AGENTS:%=$(agentsdir)/%) $(addprefix $(sbindir)/,$(COMMANDS) $(FENCING))
	rm -f $(addprefix $(sharedir)/man/man8/,$(addsuffix .8,$(COMMANDS) $(FENCING))) $(AGENTS:%=$(sharedir)/man/man7/ocf_xcat_%.7) $(sharedir)/man/man5/xcatha.conf.5
	rm -f $(UNITS:%=$(unitsdir)/%) $(unitsdir)/basic.target.wants/xcatha-tidy.service $(addprefix $(unitsdir)/pacemaker.service.wants/,$(filter %.timer,$(UNITS)))
	rm -f $(unitsdir)/sysinit.target.wants/xcatha-disk.service
	rm -f $(COMMANDS:%=$(sharedir)/bash-completion/completions/%) $(firewall) $(nmscript)
	rm -rf $(libexec) $(datadir) $(docdir) $(sharedir)/crmsh/scripts/xcat-mn
	-rmdir $(agentsdir)

deb: $(PROGRAM) $(DOCUMENTS) ## make a Debian package in build/packages (RUNTIME=node: for all architectures)
rpm: $(PROGRAM) $(DOCUMENTS) ## make an RPM package in build/packages (RUNTIME=node: for all architectures)
deb rpm:
	@$(CHECK_NODE)
	rm -rf build/$@
	$(MAKE) --no-print-directory install DESTDIR=build/$@/root PREFIX=/usr
	node build/js/packaging/packages/main.js $@ $(RUNTIME) build/$@/root build/packages

# The contents of the npm package: a RUNTIME=node installation and the launcher of its commands. packaging/npm/prepare.sh calls this.
npm-tree:
	@$(CHECK_NODE)
	rm -rf build/npm
	$(MAKE) --no-print-directory install RUNTIME=node DESTDIR=build/npm PREFIX=/usr
	node build/js/packaging/npm/list-contents.js build/npm/usr
	$(BIN)/bun build --target=node --format=cjs --banner='#!/usr/bin/env node' build/js/packaging/npm/launcher.js \
	    --outfile build/npm/usr/lib/xcatha/launcher
	chmod 755 build/npm/usr/lib/xcatha/launcher

$(DOCUMENTS): build/js/.stamp docs/exit-reasons.md $(wildcard crm-templates/*)
	@$(CHECK_NODE)
	rm -rf $(@D)
	node build/js/packaging/documents/main.js . $(@D)
	@touch $@

build/%/THIRD-PARTY-NOTICES: build/js/.stamp $(wildcard packaging/notices/bun/*.txt packaging/notices/bun/licenses/*)
	@$(CHECK_NODE)
	@mkdir -p $(@D)
	node build/js/packaging/notices/main.js $* > $@

node_modules: package-lock.json
	@$(CHECK_NODE)
	npm ci --no-fund --no-audit $(OR_EXPLAIN)
	@touch $@

# Compiles the sources and tests for Node, without checking types. `make lint` checks them.
# Without isolatedModules, the compiler would still work out most types, to look for constants that it can inline.
build/js/.stamp: node_modules tsconfig.json tsconfig.build.json package.json $(SOURCES) $(TESTS) $(PERL_FILES:%=build/js/%.js)
	@$(CHECK_NODE)
	$(TSC) -p tsconfig.build.json
	@touch $@

# For an import of NAME.pm, Node finds NAME.pm.js, which exports the text.
$(PERL_FILES:%=build/js/%.js): build/js/%.js: %
	@$(CHECK_NODE)
	@mkdir -p $(@D)
	@node -p '`module.exports = $${JSON.stringify(fs.readFileSync(0, "utf8"))};`' < $< > $@

# The unit tests load execa from this bundle, which is faster (test/runner/module-cache.ts).
build/js/execa.js: node_modules
	$(BIN)/bun build --target=node --format=cjs node_modules/execa/index.js --outfile $@ $(OR_EXPLAIN)

XCAT_DOUBLE := build/xcat-double-root
# The stand-in for xCAT is one executable, with a link for each of these commands.
XCAT_BIN := chdef lsdef mkdef rmdef lsxcatd mysqlsetup nodech nodels pgsqlsetup rpower tabrestore
XCAT_SBIN := xcatd xcatconfig tabdump tabch chtab dumpxCATdb restorexCATdb makeconservercf makedhcp makedns makegocons makehosts makenetworks \
  nodeset schema-xcat-double upgrade-xcat-double

xcat-double: build/xcat-double.stamp ## build the stand-in for xCAT, which the lab installs on its nodes

build/xcat-double.stamp: node_modules $(shell find test/xcat-double -type f 2>/dev/null)
	rm -rf $(XCAT_DOUBLE)
	mkdir -p -m 755 $(addprefix $(XCAT_DOUBLE)/,opt/xcat/bin opt/xcat/sbin usr/sbin etc/systemd/system/multi-user.target.wants)
	cp -R test/xcat-double/tree/. $(XCAT_DOUBLE)
	$(BIN)/bun build --compile --bytecode --minify-syntax --compile-jit-policy=100 \
	  --no-compile-autoload-dotenv --no-compile-autoload-bunfig test/xcat-double/main.ts --outfile $(XCAT_DOUBLE)/opt/xcat/sbin/xcat-double
	for name in $(XCAT_BIN); do ln -s ../sbin/xcat-double $(XCAT_DOUBLE)/opt/xcat/bin/$$name; done
	for name in $(XCAT_SBIN); do ln -s xcat-double $(XCAT_DOUBLE)/opt/xcat/sbin/$$name; done
	ln -s /opt/xcat/sbin/xcatd $(XCAT_DOUBLE)/usr/sbin/xcatd
	ln -s /usr/lib/systemd/system/xcatd.service $(XCAT_DOUBLE)/etc/systemd/system/multi-user.target.wants/xcatd.service
	chmod -R u=rwX,go=rX $(XCAT_DOUBLE)
	@touch $@

lint: node_modules ## check formatting and lint rules of all code, the types of the shipped source, and the syntax of its Perl files
	$(BIN)/biome check --error-on-warnings .
	$(TSC) -p .
	@for file in $(PERL_FILES); do errors=$$(perl -c $$file 2>&1) || { echo "$$errors" >&2; exit 1; }; done

format: node_modules ## rewrite the sources in the project's format
	$(BIN)/biome check --write .

reference: build/js/.stamp ## write docs/reference.md from the option and parameter tables
	node build/js/packaging/documents/write-reference.js

unit: build/js/.stamp build/js/execa.js ## run the unit tests (no root, no network; FILES= selects some)
	node build/js/test/run.js $(if $(FILES),,unit)

# Without root no lab can start, so its trees are not built.
LAB_TREES := $(if $(filter 0,$(shell id -u)),trees build/node.stamp)

# The compiler uses one core, so lint runs beside it.
test: ## run lint, the unit tests and, as root, one real pair (FILES='cluster/tie unit/ocf' or PHASE= selects others)
	$(MAKE) --no-print-directory --jobs=2 --output-sync build/js/.stamp lint build/js/execa.js $(LAB_TREES)
	node build/js/test/run.js $(PHASE)

test-ci: build/js/.stamp $(LAB_TREES) ## run the container tests that CI runs after make test (as root)
	node build/js/test/run.js ci

test-all: $(if $(LAB_XCAT),test-xcat-names) ## run both, and every other container test; resumes at the same commit (as root)
	ALL=1 $(MAKE) --no-print-directory test

test-kernel: build/js/.stamp trees ## run the tests on nodes with their own kernels: DRBD, NFS, power cuts, SBD, AppArmor, SELinux; resumes at the same commit (as root; FILES=, LAB_SELINUX=)
	RESUME=$(if $(LAB_KEEP),,1) node build/js/test/run.js $(if $(FILES),,kernel)

test-versions: ## run the tests with other versions of the programs that xcatha uses; resumes at the same commit (as root, with micromamba; FILES=)
	@command -v micromamba >/dev/null || { \
	    echo "make test-versions installs programs from conda-forge, and needs micromamba in PATH for that; see docs/lab.md" >&2; exit 1; }
	$(MAKE) --no-print-directory build/js/.stamp trees build/node.stamp
	RESUME=1 node build/js/test/run.js $(if $(FILES),,versions)

test-xcat-names: build/js/.stamp ## fail for each name of the xCAT in LAB_XCAT=directory that xcatha neither handles nor dismisses (no root, no lab)
	node build/js/test/xcat-names/main.js '$(LAB_XCAT)'

# A staged RUNTIME=node installation, for the conformance tests.
build/node.stamp: build/node/xcatha build/node/THIRD-PARTY-NOTICES $(DOCUMENTS) $(wildcard crm-templates/* docs/* docs/guide/* packaging/firewalld/* packaging/monitoring/* packaging/networkmanager/* packaging/units/*) $(PAGES)
	rm -rf build/root-node
	$(MAKE) --no-print-directory install RUNTIME=node DESTDIR=build/root-node
	@touch $@

# The lab needs both builds. RUNTIME only selects the one that is tested.
sweep: ## kill the agents, the set-up and a restore at a sample of their steps (FULL=1: at all of them, for hours; see docs/lab.md)
	$(MAKE) --no-print-directory RUNTIME=bun build/js/.stamp trees build/node.stamp
	RUNTIME=$(RUNTIME) AGENT=$(AGENT) DATABASE=$(DATABASE) ACTION=$(ACTION) MODE=$(MODE) AFTER='$(AFTER)' POINT='$(POINT)' PART=$(PART) node --enable-source-maps build/js/test/sweep/main.js

demo: ## set up a real cluster, move the management node and cut its power (RECORD=docs/demo.svg also records it)
	@echo 'Building; the log is build/demo.log'
	@mkdir -p build
	@$(MAKE) --no-print-directory build/js/.stamp trees > build/demo.log 2>&1 || { cat build/demo.log >&2; exit 1; }
	@RECORD=$(RECORD) node build/js/test/demo/demo.js

bench: build/js/.stamp trees ## compare monitors, takeovers and a boot storm with the stock agents (PART=quick-start,monitors,comparison,verdicts,status,takeover,hosts,files,shell,storm,flush,tables,backup,adoption,disk, NODES=1,10000, ROUNDS=3, STOCK=no, TIMINGS=lab|site, DATABASE=, LAB_XCAT=)
	PART=$(PART) NODES=$(NODES) ROUNDS=$(ROUNDS) STOCK=$(STOCK) TIMINGS=$(TIMINGS) node build/js/test/bench/bench.js

campaign: build/js/.stamp trees ## inject random faults into a live pair (COUNT=150, PAIRS=1, SEED=, ONLY=number, DATABASE=, ATTACH=bind|symlink, LAB_XCAT=)
	COUNT=$(COUNT) PAIRS=$(PAIRS) SEED=$(SEED) ONLY=$(ONLY) ATTACH=$(ATTACH) node --enable-source-maps build/js/test/campaign/main.js

campaign-report: build/js/.stamp ## write the latest campaign, finished or not, into docs/campaign.md (RUN=directory)
	RUN=$(RUN) node build/js/test/campaign/publish.js

clean: ## remove the build directory
	rm -rf build

# The lab runs cluster nodes on this machine (docs/lab.md). LAB is its name, PROFILE selects the nodes' distribution, and
# LAB_XCAT=<directory> installs a real xCAT on them.
LAB ?= lab
PROFILE ?= debian12
export DATABASE
LAB_CLI = node build/js/test/lab/cli.js --lab $(LAB)
NODE ?= mn1
export LAB_XCAT

.PHONY: lab-up lab-shell lab-status lab-down

# The file trees that the lab installs on its nodes: xcatha and, unless LAB_XCAT is set, the stand-in for xCAT.
.PHONY: trees
trees: build/root.stamp $(if $(LAB_XCAT),,xcat-double)

build/root.stamp: $(PROGRAM) $(NOTICES) $(DOCUMENTS) $(wildcard crm-templates/* docs/* docs/guide/* packaging/firewalld/* packaging/monitoring/* packaging/networkmanager/* packaging/units/*) $(PAGES)
	rm -rf build/root
	$(MAKE) --no-print-directory install DESTDIR=build/root
	@touch $@

lab-up: build/js/.stamp trees ## bring up a cluster of two nodes (LAB=name, PROFILE=debian12|debian13|el8|rhel9|el9|ubuntu24, LAB_XCAT=directory, KERNEL=1, LAB_SELINUX=directory)
	$(LAB_CLI) up --profile $(PROFILE) $(if $(KERNEL),--kernel)

lab-shell: build/js/.stamp ## open a shell in a node of the lab (NODE=mn1)
	$(LAB_CLI) shell $(NODE)

lab-status: build/js/.stamp ## show the nodes of the lab and its cluster
	$(LAB_CLI) status

lab-down: build/js/.stamp ## take the lab down
	$(LAB_CLI) down
