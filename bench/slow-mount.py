#!/usr/bin/python3
"""Shows a directory at a mount point, read-only, where each read takes 100 ms: slow-mount.py DIRECTORY MOUNT_POINT"""

import os
import sys
import time

from fusepy import FUSE, Operations

DELAY_SECONDS = 0.1


class SlowDirectory(Operations):
    def __init__(self, directory):
        self.directory = directory

    def getattr(self, path, fh=None):
        status = os.lstat(self.directory + path)
        return {name: getattr(status, name) for name in ("st_mode", "st_nlink", "st_size", "st_mtime")}

    def readdir(self, path, fh):
        return [".", "..", *os.listdir(self.directory + path)]

    def read(self, path, size, offset, fh):
        time.sleep(DELAY_SECONDS)
        with open(self.directory + path, "rb") as file:
            return os.pread(file.fileno(), size, offset)


# Without reading ahead, so that the system's cache does not have everything after a moment.
FUSE(SlowDirectory(sys.argv[1]), sys.argv[2], foreground=True, ro=True, max_readahead=4096)
