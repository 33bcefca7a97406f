mod model_checker_paths;
mod model_distributed_paths;
mod model_paths;
