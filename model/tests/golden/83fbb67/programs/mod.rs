mod model_checker_paths;
#[cfg(feature = "distributed")]
mod model_distributed_paths;
mod model_paths;
