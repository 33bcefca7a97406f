mod cluster_paths;
