"""resource-strategy-fit: packs some resources and spreads others, and keeps device nodes usable (spec 06 §7)."""

from vcsched.plugins.resource_strategy_fit.plugin import ResourceStrategyFit

__all__ = ["ResourceStrategyFit"]
