"""Code that the end-to-end tests and the benchmarks share. Tests never import each other."""
