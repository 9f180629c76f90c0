#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Nothing to set up: the broker reads the variables and runs the init scripts itself.
