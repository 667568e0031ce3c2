"""Builds the package for pip, according to PEP 517 and PEP 660.

It needs no other package, and writes nothing beside the source. So pip can install offline, from Go's read-only module cache.
"""

from __future__ import annotations

import base64
import hashlib
import io
import tarfile
import zipfile
from pathlib import Path

# A hyphen would end the version in the name of a wheel, so this has the spelling of PEP 440.
_VERSION = "0.8.0-dev".replace("-dev", ".dev0")
_METADATA = f"""Metadata-Version: 2.2
Name: ringmaster-client
Version: {_VERSION}
Summary: Calls Ringmaster's actors and workflows, follows live queries, and runs tasks.
Requires-Python: >=3.10
Provides-Extra: presence
Requires-Dist: websockets>=10.4; extra == "presence"
Classifier: License :: OSI Approved :: Apache Software License
Classifier: Typing :: Typed
""".encode()
_WHEEL = b"Wheel-Version: 1.0\nGenerator: ringmaster\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
_NAME = f"ringmaster_client-{_VERSION}"
_ROOT = Path(__file__).resolve().parent
_PACKAGE = ("ringmaster_client/*.py", "ringmaster_client/py.typed")


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    return _write_wheel(wheel_directory, _read(*_PACKAGE))


def build_editable(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    return _write_wheel(wheel_directory, {"ringmaster_client.pth": bytes(_ROOT)})


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    files = {**_read(*_PACKAGE, "pyproject.toml", "build_backend.py", "LICENSE"), "PKG-INFO": _METADATA}
    path = Path(sdist_directory, f"{_NAME}.tar.gz")
    with tarfile.open(path, "w:gz") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(f"{_NAME}/{name}")
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return path.name


def _read(*patterns: str) -> dict[str, bytes]:
    paths = sorted(path for pattern in patterns for path in _ROOT.glob(pattern))
    return {path.relative_to(_ROOT).as_posix(): path.read_bytes() for path in paths}


def _write_wheel(directory: str, files: dict[str, bytes]) -> str:
    info = f"{_NAME}.dist-info"
    files = {**files, f"{info}/METADATA": _METADATA, f"{info}/WHEEL": _WHEEL, f"{info}/LICENSE": (_ROOT / "LICENSE").read_bytes()}
    path = Path(directory, f"{_NAME}-py3-none-any.whl")
    record = f"{info}/RECORD,,\n"
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files.items():
            archive.writestr(name, content)
            digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
            record += f"{name},sha256={digest},{len(content)}\n"
        archive.writestr(f"{info}/RECORD", record)
    return path.name
