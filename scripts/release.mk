# SPDX-License-Identifier: Apache-2.0
# The image, the Debian package and the web site, and how they are deployed and published. The Makefile includes this file.

# The architectures of an image index. Without them `make image` makes the image of ARCH alone.
ARCHS :=
# A directory into which the image of ARCH is unpacked as well, for the Containerfile.
ROOTFS :=

ifeq ($(ARCHS),)
image:
	@[ "$$(id -u)" != 0 ] || scripts/packages.sh build
	+$(MAKE) --no-print-directory $(if $(filter -j%,$(MAKEFLAGS)),,-j$(JOBS)) all
	image/mkimage.py --out $(O) $(addprefix --unpack ,$(ROOTFS)) $(if $(SYSROOT),--architecture $(ARCH) --sysroot $(SYSROOT)) $(PROGRAMS:%=$(O)/%)
else
image:
	+$(foreach a,$(ARCHS),$(MAKE) --no-print-directory ARCH=$(a) cross-deps && \
		$(MAKE) --no-print-directory ARCH=$(a) ARCHS= image &&) true
	image/mkindex.py --out $(O) $(foreach a,$(sort $(ARCHS)),$(call directory-of,$(a))/image)
endif

NAMESPACE := kube-system

# Without ARCHS or ARCH, deploy.sh finds the architectures of the cluster. The native statctl checks VALUES.
GIVEN_ARCHS := $(or $(ARCHS),$(if $(filter command line,$(origin ARCH)),$(ARCH)))
DEPLOYED_ARCHS = $(or $(GIVEN_ARCHS),$$(cat $(O)/node-architectures))

deploy:
	@scripts/deploy.sh --check '$(REGISTRY)' --namespace $(NAMESPACE) $(HELM_ARGS)
	scripts/packages.sh deploy
ifeq ($(GIVEN_ARCHS),)
	+$(MAKE) --no-print-directory -j$(JOBS) $(O)/statctl
	+scripts/deploy.sh --build $(ARCH) $(O)/node-architectures --namespace $(NAMESPACE) $(HELM_ARGS)
endif
	+$(MAKE) --no-print-directory -j$(JOBS) ARCHS="$(DEPLOYED_ARCHS)" image
	scripts/deploy.sh '$(REGISTRY)' $(O)/image-index "$(DEPLOYED_ARCHS)" $(SKOPEO_ARGS) -- --namespace $(NAMESPACE) $(HELM_ARGS)

publish:
	@scripts/publish.sh --check '$(REGISTRY)' '$(TAG)'
	scripts/packages.sh deploy
	+$(MAKE) --no-print-directory ARCHS='$(or $(ARCHS),amd64 arm64)' image
	+$(MAKE) --no-print-directory deb
	+$(MAKE) --no-print-directory site
	scripts/publish.sh '$(REGISTRY)' $(O) '$(or $(ARCHS),amd64 arm64)' $(SKOPEO_ARGS) -- $(HELM_ARGS)

# after `make publish`
github-release:
	@command -v gh >/dev/null || scripts/packages.sh github
	gh release create v$(VERSION) --verify-tag --title 'netclaim $(VERSION)' --notes-file build/publish/notes.md build/publish/files/*

# debhelper writes into debian/, so it gets a copy of that, beside links to everything else
deb:
	$(if $(SYSROOT),$(error the package is built on a machine of its architecture))
	scripts/packages.sh deb
	+$(MAKE) --no-print-directory -j$(JOBS) all mans
	rm -rf build/deb
	mkdir -p build/deb/source
	ln -s $(filter-out %/debian %/build,$(wildcard $(CURDIR)/*)) $(CURDIR)/build build/deb/source
	cp -rL debian build/deb/source
	cd build/deb/source && DEB_DIR=$(CURDIR)/build/deb DEB_BUILD_OPTIONS=noautodbgsym debian/rules binary
	rm -rf build/deb/source

site:
	scripts/packages.sh site
	scripts/links.py
	/usr/bin/python3 -m sphinx -E -W -j auto -c scripts/website -d build/site-doctrees . build/site

.PHONY: deb deploy github-release image publish site
