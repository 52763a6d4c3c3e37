#!/bin/sh
# `./dev setup transformers` installs this file as build/deps/transformers/bin/muster-engine-transformers.
# It runs the code of the checkout through which it was called, so several checkouts can share build/deps.
bin=$(dirname "$0")
tree=$(CDPATH='' cd -L "$bin/../../../.." && pwd)
if [ -d "$tree/python/muster" ]; then
  export PYTHONPATH="$tree/python${PYTHONPATH:+:$PYTHONPATH}"
fi
exec "$bin/python" -P -m muster.engine "$@"
