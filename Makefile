# Every target that needs Python makes .venv first, and again only when pyproject.toml or .python-version has changed.
# Needs make and the Python of .python-version; `make e2e`, `e2e-scale`, `operators-test` and `fuzz` also need Go 1.27.
# `make operators-test` needs Java 25 too.

PYTHON_VERSION := $(shell cat .python-version)
HAS_VERSION = -c 'import sys; sys.exit("%d.%d" % sys.version_info[:2] != "$(PYTHON_VERSION)")' 2>/dev/null
PYTHON ?= $(shell for p in python$(PYTHON_VERSION) python3 "$$(uv python find $(PYTHON_VERSION) 2>/dev/null)"; do \
	"$$p" $(HAS_VERSION) && echo "$$p" && break; done)
# Users have this one. It has no CEL library yet, so only the commands and the client are tested on it.
NEWEST_PYTHON ?= python3.15
VENV := .venv
BIN := $(VENV)/bin
READY := $(VENV)/.ready
# The markers (pyproject.toml) give every test to exactly one of test, test-slow, e2e, e2e-scale, operators-test and fuzz.
# fuzz also repeats the random tests of test-all with a new seed; elsewhere SEED is 1 (tests/support/seeds.py).
NO_CLUSTER := not controlplane and not operators and not fuzz
PYTEST := $(BIN)/pytest -n 2 --dist worksteal
test test-slow test-all test-newest compiled: export PYTHONHASHSEED ?= 1
# numpy would start a spinning thread for each core in every process.
test test-slow test-all test-newest compiled e2e fuzz soak week week-bounds: export OPENBLAS_NUM_THREADS = 1
# The pinned operators and the comparisons with kube-scheduler have been checked on this version.
operators-test fuzz: export E2E_KUBERNETES ?= 1.36

.DEFAULT_GOAL := help
.PHONY: help python venv demo test test-slow test-all test-newest lint native compiled decisions e2e e2e-scale operators-test cluster-test page screenshots fuzz soak week week-bounds bench bench-check bench-full bench-campus bench-worlds bench-e2e bench-chart docs site dist check-arm64 format clean

help: ## Show this list
	@sed -n 's/^\([a-z0-9-]*\):.*## \(.*\)/\1|\2/p' $(MAKEFILE_LIST) \
		| while IFS='|' read -r name text; do printf '  make %-14s %s\n' "$$name" "$$text"; done

venv: $(READY) ## Make .venv with vcsched (editable) and the tools of its tests

python: ## Check that the Python of .python-version is there, or say how to get it
	@test -n "$(PYTHON)" || { echo "Python $(PYTHON_VERSION) is not found. Install it, for example with" \
		"'uv python install $(PYTHON_VERSION)' or 'pyenv install $(PYTHON_VERSION)', or add PYTHON=/path/to/python to this command" >&2; exit 1; }

$(READY): pyproject.toml .python-version
	@$(BIN)/python $(HAS_VERSION) || { $(MAKE) --silent python && $(PYTHON) -m venv --clear $(VENV); }
	PYTHONWARNINGS=ignore $(BIN)/python -m pip install --quiet --disable-pip-version-check --editable '.[test]'
	@touch $@

demo: $(READY) ## Run a demonstration on an embedded cluster, in under a minute
	@$(BIN)/vcsched demo

test: $(READY) ## Run the fast tests of every package
	$(PYTEST) -m "$(NO_CLUSTER) and not slow and not browser"

test-slow: $(READY) ## Run the tests that test-all adds to these
	$(PYTEST) -m "$(NO_CLUSTER) and (slow or browser)" $(ARGS)

test-all: $(READY) ## Run every test that needs no cluster, but for the long random runs of fuzz
	$(PYTEST) -m "$(NO_CLUSTER)"

test-newest: ## Run the tests of the commands and the Python client on the newest Python, in build/newest
	$(NEWEST_PYTHON) -m venv build/newest
	build/newest/bin/pip install --quiet --disable-pip-version-check --editable . pytest pytest-xdist pytest-timeout hypothesis psutil
	build/newest/bin/pytest -n 2 --dist worksteal -m "$(NO_CLUSTER) and not browser" tests/cli tests/client $(ARGS)

lint: $(READY) ## Check style, types and the layers of imports
	@status=0; for check in "ruff check" "ruff format --check" mypy lint-imports; do \
		echo "$$check"; $(BIN)/$$check || status=1; done; exit $$status

native: $(READY) ## Build the compiled wheel as the image does, and install it in build/compiled
	rm -rf build/compiled build/wheel build/lib.* build/bdist.*
	VCSCHED_COMPILE=1 LDFLAGS=-s $(BIN)/pip wheel --quiet --no-deps --no-build-isolation --wheel-dir build/wheel .
	$(BIN)/pip install --quiet --no-deps --no-index --target build/compiled build/wheel/vcsched-*.whl
	ln -s ../../benchmarks ../../docs ../../spec ../../deploy ../../examples ../../pyproject.toml build/compiled
	cp -r tests build/compiled # a link would lead back to the source
	cd build/compiled && $(CURDIR)/$(BIN)/python -c 'import vcsched.framework.session as m; assert m.__file__.endswith(".so")'

compiled: native ## Run the session tests on that wheel
	cd build/compiled && PYTHONPATH=. $(CURDIR)/$(PYTEST) -m "$(NO_CLUSTER) and not inside" \
		$(addprefix tests/,actions cache cases columns framework matrix model plugins policies reporting resources search shares topology) \
		$(addprefix tests/,autoscaling/test_autoscaled_queues.py daemon/test_watchdog.py queues/test_pod_limit.py) \
		tests/system/laws/test_holds_law.py --ignore tests/policies/dependencies/test_dense_dependencies.py \
		$(if $(wildcard ../shared/cases),--cases ../../../shared/cases)

decisions: $(READY) ## Compare every write of the scheduler with a commit's, by default HEAD (BASELINE=0.4.0 ARGS="-k vgpu")
	@$(BIN)/python -m tests.decisions $(addprefix --baseline ,$(BASELINE)) $(ARGS)

# GOGC lets the API server, etcd and kubectl collect garbage less often.
e2e: $(READY) ## Run the tests on a real kube-apiserver and etcd, built once with Go (E2E_KUBERNETES=1.36)
	$(BIN)/python -m tests.support.controlplane.build
	GOGC=400 $(BIN)/pytest tests/system/e2e -m "controlplane and not fuzz and not scale" --timeout 600

e2e-scale: $(READY) ## Bind 10,000 pods on that API server; needs an otherwise idle machine
	$(BIN)/pytest tests/system/e2e -m scale --timeout 900

operators-test: $(READY) ## Run real operators on that API server, built once with Go (ARGS="-k jobset", CAPTURE=1)
	$(BIN)/python -m tests.support.controlplane.build
	$(BIN)/python -m tests.system.operators.build
	$(BIN)/python -m tests.system.operators.spark
	$(BIN)/python -m tests.system.operators.launchers.clients
	$(if $(CAPTURE),$(BIN)/python -m tests.system.operators.capture,$(BIN)/pytest tests/system/operators -m operators --timeout 600 -n 4 --dist loadgroup) $(ARGS)

cluster-test: $(READY) ## Install the image on real nodes and run pods; CLUSTER=kubeconfig for yours (tests/system/cluster)
	tests/system/cluster/run.sh $(ARGS)

page: $(READY) ## Test the web page in a real browser (Chromium)
	$(BIN)/pytest tests/system/page -m browser

screenshots: $(READY) ## Take the manual's screenshots again, in docs/images (Chromium)
	$(BIN)/python -m tests.system.page.pictures

fuzz: $(READY) ## Run the random tests, long ones too, with a new seed; some need Go (SEED=7 TESTS=tests/actions)
	@seed=$(or $(SEED),$$($(BIN)/python -c 'import random; print(random.randrange(2, 10**6))')); \
		echo "to repeat this run: make fuzz SEED=$$seed"; \
		SEED=$$seed PYTHONHASHSEED=$$seed $(PYTEST) -m "fuzz or hypothesis or seeded" $(TESTS)

soak: $(READY) ## Inject faults for ten minutes and check invariants (MINUTES=1 SEED=7)
	$(BIN)/python -m tests.system.soak $(if $(MINUTES),--minutes $(MINUTES)) $(if $(SEED),--seed $(SEED)) $(if $(REAL),--real)

week: $(READY) ## Simulate a week of cluster life and judge it (SEEDS=3,4 CONF=sharing DAYS=2 ARGS=--examples)
	@$(BIN)/python -m tests.system.week $(if $(SEEDS),--seeds="$(SEEDS)") $(if $(CONF),--conf="$(CONF)") $(if $(DAYS),--days="$(DAYS)") $(ARGS)

week-bounds: $(READY) ## Record the figures of CI's short weeks as their bounds
	$(BIN)/python -m tests.system.week.bounds
	$(BIN)/python -m tests.system.week.company.bounds

bench: $(READY) ## Measure the speed of the core; writes benchmarks/out/latest.json
	$(BIN)/python -m benchmarks quick

bench-check: $(READY) ## Fail above 1.3 times the CPU time of the last release, in under five minutes (ONLY=cloud)
	$(BIN)/python -m benchmarks.check $(addprefix --only ,$(ONLY)) $(addprefix --baseline ,$(BASELINE))

bench-full: $(READY) ## Measure at full size
	$(BIN)/python -m benchmarks full

bench-campus: native ## Measure a realistic cluster on the compiled wheel (ONLY=capacity)
	cd build/compiled && PYTHONPATH=$$PWD $(CURDIR)/$(BIN)/python -m benchmarks campus $(addprefix --only ,$(ONLY))

bench-worlds: $(READY) ## Measure seven other workloads (ONLY=backlog BASELINE=main)
	$(BIN)/python -m benchmarks worlds $(addprefix --only ,$(ONLY)) $(addprefix --baseline ,$(BASELINE))

bench-e2e: $(READY) ## Measure the daemon on a real kube-apiserver and etcd
	$(BIN)/python -m benchmarks e2e

bench-chart: $(READY) ## Compare the whole installation with kube-scheduler on that server; needs helm (ARGS="--runs 1")
	$(BIN)/python -m benchmarks.installation $(ARGS)

docs: $(READY) ## Regenerate the generated parts of the manual
	$(BIN)/python -m tests.docs

site: $(READY) ## Build the manual as a website in build/site; a broken link fails
	$(BIN)/mkdocs build

# The wheel is built from the source package, which shows that the latter is complete.
dist: python ## Build the wheel, the source package and the chart in dist; needs helm
	@command -v helm >/dev/null || { echo "no helm on PATH; it packages the chart" >&2; exit 1; }
	rm -rf dist
	$(PYTHON) -m venv build/dist-tools
	build/dist-tools/bin/pip install --quiet --disable-pip-version-check build
	VCSCHED_COMPILE=0 build/dist-tools/bin/pyproject-build --outdir dist .
	helm package deploy/chart --destination dist

# pip takes only the tags that it is given. The image's glibc is newer than all of these.
ARM64 := $(patsubst %,--platform manylinux%_aarch64,2014 _2_17 _2_24 _2_26 _2_27 _2_28 _2_31 _2_34)
check-arm64: $(READY) ## Check that every locked dependency of the image has a wheel for arm64
	$(BIN)/pip download --quiet --disable-pip-version-check --no-deps --require-hashes --only-binary :all: \
		--python-version $(PYTHON_VERSION) $(ARM64) --dest build/arm64 -r deploy/requirements.txt -r deploy/requirements-build.txt

format: $(READY) ## Fix formatting and simple lint findings
	$(BIN)/ruff check --fix
	$(BIN)/ruff format

clean: ## Remove caches and build results; .venv stays
	rm -rf build dist *.egg-info .mypy_cache .ruff_cache .pytest_cache .hypothesis .import_linter_cache
	find . -name __pycache__ -not -path './$(VENV)/*' -prune -exec rm -rf {} +
