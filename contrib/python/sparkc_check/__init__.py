"""`sparkc check`: what sparkc would refuse or ignore in a project, found without running it."""
