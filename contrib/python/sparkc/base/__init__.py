"""Errors, paths and the launcher's settings. Nothing here knows of a running application."""
