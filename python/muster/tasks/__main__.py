import sys

from muster.tasks.cli import main

sys.exit(main())
