"""The generation settings of transformers that the pool does not apply."""

from muster.option_tables import FOREIGN_SETTINGS, SAMPLING_SETTINGS


def changes_text(name: str, value: object, samples: bool) -> bool:
    """Whether this one of FOREIGN_SETTINGS has an effect. ForeignSetting::has_effect() is the same in C++."""
    if name in SAMPLING_SETTINGS and not samples:
        return False
    if value is None or isinstance(value, bool | list | tuple | dict):
        return bool(value)
    return value not in FOREIGN_SETTINGS[name]
