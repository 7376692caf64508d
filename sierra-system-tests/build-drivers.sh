#!/usr/bin/env bash
# Builds the test drivers of the Python, TypeScript and Go clients in target/drivers, with their dependencies.
set -euo pipefail
unset CDPATH
cd "$(dirname "${BASH_SOURCE[0]}")"
clients=$PWD/../clients
mkdir -p target/drivers
cd target/drivers

if ! cmp -s ../../build-drivers.sh installed; then
  python3 -m venv --clear venv
  venv/bin/pip install --quiet redis==8.2.1
  npm install --prefix . --ignore-scripts --no-audit --no-fund redis@6.4.0 typescript@7.1.2 @types/node@26.6.13
  cp ../../build-drivers.sh installed
fi

rm -rf python typescript
mkdir python typescript
cp -R "$clients"/python/{sierradb,test/driver.py} python
cp -R "$clients"/typescript/{src,package.json,tsconfig.json,test/driver.mjs} typescript
node_modules/.bin/tsc --project typescript --noCheck --noResolve --declaration false
go -C "$clients/go" build -buildvcs=false -o "$PWD/go-driver" ./test
