"""The running application, which holds all state of sessions."""
