"""Copies a response to stdout. Arguments: URL, host. urllib always sends "Connection: close"."""

import sys
import urllib.request


def download(url: str, host: str) -> None:
    with urllib.request.urlopen(urllib.request.Request(url, headers={"Host": host})) as response:
        while chunk := response.read(8192):
            sys.stdout.buffer.write(chunk)


if __name__ == "__main__":
    download(sys.argv[1], sys.argv[2])
